// Backups of replicas, on simulated machines. EVENTLOG_RESTORES sets the length of the random
// history. [promise:replica-backup]
#include "eventlog/replica.h"

#include <array>
#include <optional>
#include <random>

#include "components/continuous_backup/shipped_log.h"
#include "eventlog/testing/fault_network.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

// The machine 0 is the first leader, and the backup runs on the machine 2.
struct ReplicaSet {
  struct Machine {
    SimulatedDisk disk;
    std::optional<Replica> replica = {};
  };
  using Contents = std::array<std::vector<std::string>, 2>;  // of the topics "a" and "b"

  ReplicaSet() {
    for (std::size_t i = 0; i < machines.size(); ++i) Start(i);
    Run(absl::Seconds(10));
    Write(10);
  }

  LogOptions OptionsOn(FileSystem* disk, const std::string& directory = "log") {
    return {.directory = directory,
            .max_write_bytes = 512 << 10,
            .max_record_bytes = 512 << 10,
            .clock = &clock,
            .file_system = disk,
            .tuning = {.journal_bytes = 1 << 20}};
  }
  void Start(std::size_t i) {
    ReplicaOptions options = network.Node(std::to_string(i));
    options.copy_bytes_per_second = 1 << 20;
    machines[i].replica = Must(Replica::Open(OptionsOn(&machines[i].disk), options));
  }
  // The disk keeps what a kill or power loss would leave.
  void Crash(std::size_t i, std::optional<uint64_t> power_loss_seed) {
    SimulatedDisk& disk = machines[i].disk;
    const auto left = power_loss_seed
                          ? disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, *power_loss_seed)
                          : disk.AfterKill();
    network.Isolate(std::to_string(i));
    machines[i].replica.reset();
    network.Heal();
    Must(internal::RemoveTree(&disk, "log", /*depth=*/4));
    CopyDirectory(left.get(), "log", &disk, "log");
  }
  void Run(absl::Duration time) {
    for (const absl::Duration end = clock.Monotonic() + time; clock.Monotonic() < end;) {
      clock.Advance(absl::Milliseconds(100));
      for (Machine& machine : machines) {
        if (machine.replica) Must(machine.replica->log().RunMaintenance());
      }
    }
  }
  std::size_t Leader() {
    for (int attempt = 0; attempt < 1000; ++attempt, Run(absl::Milliseconds(100))) {
      for (std::size_t i = 0; i < machines.size(); ++i) {
        if (machines[i].replica && machines[i].replica->AwaitLeadership(absl::ZeroDuration()).ok())
          return i;
      }
    }
    FAIL("there is no leader");
    return 0;
  }
  // Appends one value to both topics atomically, and ignores a failover.
  void Write(std::size_t bytes) {
    Log& log = machines[Leader()].replica->log();
    const std::string value = std::to_string(++written) + std::string(bytes, '.');
    WriteBatch batch;
    for (const char* const name : {"a", "b"}) {
      const auto topic = log.OpenTopic(name, {.segment_bytes = 256 << 10});
      if (!topic.ok()) return;
      batch.Append(*topic, {.value = value});
    }
    log.Write(batch).IgnoreError();
  }
  static Contents ContentsOf(Log* log) {
    Contents contents = {ReadTopic(log, "a"), ReadTopic(log, "b")};
    for (auto& values : contents) {
      for (std::string& value : values) value.resize(value.find('.'));
    }
    return contents;
  }

  absl::Status Ship() {
    if (backup.Describe().state == ContinuousBackupDescription::State::kClosed) {
      backup = Must(ContinuousBackup::Start(
          {.directory = "log", .store = store, .file_system = &machines[2].disk, .clock = &clock}));
    }
    return backup.CatchUp(absl::Minutes(1));
  }
  Contents Restore(const std::string& directory = "restored") {
    Must(internal::RemoveTree(&elsewhere, directory, /*depth=*/2));
    Must(RestoreFromStore({.store = store, .directory = directory, .file_system = &elsewhere}));
    LogOptions options = OptionsOn(&elsewhere, directory);
    options.open_mode = OpenMode::kReadOnly;
    Log log = OpenLog(options);
    return ContentsOf(&log);
  }
  absl::Duration Lag() {
    return *Must(CheckStore({.store = store,
                             .directory = "log",
                             .file_system = &machines[2].disk,
                             .clock = &clock}))
                .lag;
  }

  ManualClock clock;
  FaultNetwork network{&clock};
  std::array<Machine, 3> machines;
  SimulatedDisk elsewhere;
  std::shared_ptr<ObjectStore> store = DirectoryStore("store", &elsewhere);
  ContinuousBackup backup;
  int64_t written = 0;
};

TEST_CASE_METHOD(ReplicaSet,
                 "each restore from a follower's store is a prefix of the committed log",
                 "[backup][once]") {
  std::mt19937_64 random(FromEnvironment("EVENTLOG_SEED", 1));
  std::vector<Contents> restores;
  int64_t failovers = 0;
  int64_t unsettled = 0;
  while (restores.size() < FromEnvironment("EVENTLOG_RESTORES", 60)) {
    const uint64_t action = random() % 12;
    const std::size_t leader = Leader();
    const std::size_t victim = action < 2 ? leader : 2;
    if (action < 5) {
      Crash(victim, random() % 2 == 0 ? std::optional(random()) : std::nullopt);
      failovers += Leader() != leader ? 1 : 0;
      for (int i = 0; action == 4 && i < 12; ++i) Write(60'000);  // too much for the entries
      Start(victim);
    }
    if (action == 5) backup.Close();
    for (int step = 0; step < 3; ++step) {
      const auto described = machines[2].replica->log().DescribeTopic("a");
      const absl::Status shipped = Ship();
      if (shipped.ok()) {
        const Contents& restored = restores.emplace_back(Restore());
        REQUIRE(restored[0] == restored[1]);
        REQUIRE(std::ssize(restored[0]) >= Must(described).partitions[0].watermarks.high_watermark);
      } else {
        CheckFails(shipped, absl::StatusCode::kDeadlineExceeded, "catch up with its leader");
        ++unsettled;
      }
      Write(random() % 3000);
      Run(absl::Milliseconds(random() % 1500));
    }
  }
  const Contents committed = ContentsOf(&machines[Leader()].replica->log());
  for (const Contents& restored : restores) {
    REQUIRE(restored[0].size() <= committed[0].size());
    CHECK(std::equal(restored[0].begin(), restored[0].end(), committed[0].begin()));
  }
  CHECK(failovers > 1);
  CHECK(unsettled > 1);
}

TEST_CASE_METHOD(ReplicaSet, "a follower is not backed up during a full copy", "[backup]") {
  Run(absl::Seconds(1));
  Must(Ship());
  network.Isolate("2");
  for (int i = 0; i < 30; ++i) Write(100'000);
  Run(absl::Seconds(2));
  network.Heal();
  int64_t rejected = 0;
  for (int i = 0; i < 60; ++i, Run(absl::Milliseconds(500))) {
    if (!Ship().ok()) ++rejected;
    const Contents restored = Restore();
    REQUIRE(restored[0] == restored[1]);
  }
  CHECK(rejected > 2);
  CHECK(Restore()[0].size() == 31);
}

TEST_CASE_METHOD(ReplicaSet, "a replica is not backed up between power loss and its restart",
                 "[backup]") {
  Run(absl::Seconds(1));
  machines[2].replica.reset();
  Must(Ship());
  const std::string mark = machines[2].disk.Contents("log/replica/settled");
  machines[2].disk.Replace("log/replica/settled",
                           mark.substr(0, mark.rfind(' ')) + " another-boot\n");
  CheckFails(Ship(), absl::StatusCode::kDeadlineExceeded, "it must run");
}

TEST_CASE_METHOD(ReplicaSet, "the lag of a store includes that of an isolated or stopped follower",
                 "[backup]") {
  Run(absl::Seconds(5));
  Must(Ship());
  CHECK(Lag() < absl::Seconds(3));
  CHECK(backup.Describe().state == ContinuousBackupDescription::State::kCurrent);
  GENERATE(false, true) ? network.Isolate("2") : machines[2].replica.reset();
  Run(absl::Minutes(2));
  Must(Ship());
  CHECK(Lag() > absl::Seconds(100));
  CHECK(backup.Describe().lag > absl::Seconds(100));
  CHECK(backup.Describe().state == ContinuousBackupDescription::State::kBehind);
}

TEST_CASE_METHOD(ReplicaSet,
                 "a plain backup of any replica seeds a new replica set with its own epochs",
                 "[backup]") {
  Run(absl::Seconds(1));
  Machine& source = machines[GENERATE(0U, 2U)];
  Must(source.replica->log().Backup("copy"));
  std::set<int32_t> epochs;
  for (const std::string name : {"first", "second"}) {
    Must(Log::Restore("copy", name, &source.disk));
    FaultNetwork other(&clock);
    Replica leader = Must(Replica::Open(OptionsOn(&source.disk, name), other.Node("leader")));
    Must(leader.AwaitLeadership(absl::Minutes(1)));
    Replica follower = Must(Replica::Open(OptionsOn(&elsewhere, name), other.Node("follower")));
    const Topic topic =
        Must(leader.log().OpenTopic("new", {.durability = Durability::kReplicated}));
    Must(topic.Append({.value = "v"}));
    other.Isolate("leader");
    Must(follower.AwaitLeadership(absl::Minutes(1)));
    CHECK(ContentsOf(&follower.log()) == Contents{{{"1"}, {"1"}}});
    ConsumerRecords records;
    Must(
        Must(follower.log().NewConsumer({.topics = {"new"}})).Poll(absl::ZeroDuration(), &records));
    REQUIRE(records.size() == 1);
    epochs.insert(records[0].leader_epoch());
  }
  CHECK(epochs.size() == 2);
}

TEST_CASE_METHOD(ReplicaSet, "a replica continues a store only if it was restored with resume",
                 "[backup]") {
  Run(absl::Seconds(1));
  Must(Ship());
  const bool resumes = GENERATE(false, true);
  Must(RestoreFromStore(
      {.store = store, .directory = "new", .resume = resumes, .file_system = &elsewhere}));
  FaultNetwork other(&clock);
  Replica leader = Must(Replica::Open(OptionsOn(&elsewhere, "new"), other.Node("leader")));
  Must(leader.AwaitLeadership(absl::Minutes(1)));
  backup = Must(ContinuousBackup::Start(
      {.directory = "new", .store = store, .file_system = &elsewhere, .clock = &clock}));
  resumes ? Must(Ship())
          : CheckFails(Ship(), absl::StatusCode::kFailedPrecondition, "without --resume");
}

TEST_CASE("a replica in memory cannot be backed up", "[backup]") {
  ManualClock clock;
  FaultNetwork network(&clock);
  Replica replica = Must(Replica::Open({.memory = true, .clock = &clock}, network.Node("a")));
  CheckFails(replica.log().Backup("copy"), absl::StatusCode::kFailedPrecondition, "in-memory");
}

}  // namespace
}  // namespace eventlog::test
