// Tests replicas whose disks are full, fail or contain forged data.
#include <algorithm>
#include <string>
#include <utility>

#include "catalog/checkpoint_file.h"
#include "components/replication/machines.h"
#include "eventlog/errors.h"
#include "eventlog/testing/fault_file_system.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Fault = FaultFileSystem::Fault;

absl::StatusOr<RecordMetadata> AppendReplicated(Replica& replica, const std::string& value) {
  auto topic = replica.log().OpenTopic("t", {.durability = Durability::kReplicated});
  if (!topic.ok()) return topic.status();
  return topic->Append({.value = value});
}

bool IsOfReplica(const FaultFileSystem::Call& call) {
  return call.path.find("log/replica") != std::string::npos;
}

TEST_CASE("a producer's backlog is replicated in small entries", "[replication]") {
  Machines machines;
  machines.max_write_bytes = 16 << 20;
  FaultFileSystem disk(&machines.disks[0]);
  Replica leader = machines.Open(&disk, "a");
  REQUIRE(leader.AwaitLeadership(absl::Seconds(10)).ok());
  const int partitions = GENERATE(1, 64);
  const Topic topic = *leader.log().OpenTopic("t", {.partitions = partitions});
  int64_t acknowledged = 0;
  int64_t largest_step = 0;
  const auto note_step = [&] {
    int64_t total = 0;
    for (int i = 0; i < partitions; ++i) total += topic.GetWatermarks(i)->high_watermark;
    largest_step = std::max(largest_step, total - std::exchange(acknowledged, total));
  };
  disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (IsOfReplica(call) && call.name == "SyncData") note_step();
    return absl::OkStatus();
  });
  Producer producer = *leader.log().NewProducer();
  const std::string value(16 << 10, 'v');
  for (int i = 0; i < 512; ++i) {
    REQUIRE(producer.Send(topic, {.value = value, .partition = i % partitions}).ok());
  }
  REQUIRE(producer.Flush().ok());
  disk.Heal();
  note_step();
  CHECK(acknowledged == 512);
  CHECK(largest_step * std::ssize(value) < 3 << 20);
}

TEST_CASE("a saturating producer gets its results in small rounds", "[replication]") {
  Machines machines;
  machines.max_write_bytes = 16 << 20;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  const int partitions = GENERATE(1, 8);
  const Topic topic = *leader.log().OpenTopic("t", {.partitions = partitions});
  machines.Run(leader, absl::Seconds(2));
  int64_t results = 0;
  int64_t most_unreported = 0;  // records that were replicated, but whose callback had not run
  const auto on_result = [&](const absl::StatusOr<RecordMetadata>& result) {
    int64_t replicated = 0;
    for (int i = 0; i < partitions; ++i) replicated += topic.GetWatermarks(i)->high_watermark;
    most_unreported = std::max(most_unreported, replicated - results);
    results += result.ok() ? 1 : 0;
  };
  Producer producer = *leader.log().NewProducer({.buffer_bytes = 12 << 20});
  const std::string value(16 << 10, 'v');
  for (int i = 0; i < 1024; ++i) {
    REQUIRE(producer.Send(topic, {.value = value, .partition = i % partitions}, on_result).ok());
  }
  REQUIRE(producer.Flush().ok());
  CHECK(results == 1024);
  CHECK(most_unreported * std::ssize(value) < 5 << 20);
}

TEST_CASE("a follower that lags because its disk is full lets another follower become the leader",
          "[replication]") {
  Machines machines;
  const int full = GENERATE(1, 2);  // either follower may claim the leadership first
  FaultFileSystem disk(&machines.disks[full]);
  const auto open = [&](int machine, const std::string& name) {
    FileSystem* const files =
        machine == full ? static_cast<FileSystem*>(&disk) : &machines.disks[machine];
    return *Replica::Open(machines.LogOn(files), machines.network.Node(name));
  };
  Replica leader = open(0, "a");
  Replica others[] = {open(1, "b"), open(2, "c")};
  REQUIRE(AppendReplicated(leader, "first").ok());
  machines.Run(leader, absl::Seconds(20));
  // Its entry store has space, but its log does not.
  disk.Intercept([](const FaultFileSystem::Call& call) {
    const bool grows = call.name == "Allocate" || call.name == "WriteAt" || call.name == "OpenFile";
    return grows && !IsOfReplica(call) ? FaultFileSystem::ErrorOf(Fault::kDiskFull, call)
                                       : absl::OkStatus();
  });
  for (int i = 0; i < 5; ++i) {
    REQUIRE(AppendReplicated(leader, std::string(100'000, 'x')).ok());
  }
  machines.Run(leader, absl::Seconds(20));
  CHECK(others[full - 1].lag() > absl::Seconds(10));
  CHECK(others[2 - full].lag() < absl::Seconds(5));
  machines.network.Isolate("a");
  // It is elected, but the full follower does not count as a second copy.
  CHECK(absl::IsDeadlineExceeded(others[2 - full].AwaitLeadership(absl::Seconds(15))));
  REQUIRE(others[2 - full].SetMinInSync(1).ok());
  CHECK(others[2 - full].AwaitLeadership(absl::Seconds(15)).ok());
  CHECK(EndOf(others[2 - full], "t") == 6);
}

TEST_CASE("appends do not wait for a follower that is making a full copy", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  machines.copy_bytes_per_second = 500'000;
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  const Topic topic = *leader.log().OpenTopic("t");
  const std::string large(100'000, 'x');
  REQUIRE(topic.Append({.value = large}).ok());
  machines.Run(leader, absl::Seconds(5));
  machines.network.Isolate("b");
  for (int i = 1; i < 50; ++i) REQUIRE(topic.Append({.value = large}).ok());
  machines.Run(leader, absl::Seconds(15));
  machines.network.Heal();
  absl::Duration longest;
  for (int i = 0; i < 300; ++i) {
    const absl::Duration begun = machines.clock.Monotonic();
    REQUIRE(topic.Append({.value = "small"}).ok());
    longest = std::max(longest, machines.clock.Monotonic() - begun);
    machines.Run(leader, absl::Milliseconds(100));
  }
  CHECK(longest < absl::Seconds(1));
  CHECK(EndOf(follower, "t") > 300);
}

// After the failed write, the record is in the leader's entry store but not in its log, until the
// leader reapplies it.
TEST_CASE("a new follower receives a record even if the leader's first write of it failed",
          "[replication]") {
  for (uint64_t seed = 0; seed < 60; ++seed) {
    INFO("seed " << seed);
    Machines machines;
    FaultFileSystem disk(&machines.disks[0]);
    {
      Log log = *Log::Open(machines.LogOn(&disk));
      REQUIRE(log.OpenTopic("t")->Append({.value = "before replicas"}).ok());
    }
    Replica leader = machines.Open(&disk, "a");
    const Topic topic = *leader.log().OpenTopic("t");
    REQUIRE(topic.Append({.value = "1"}).ok());
    machines.network.Disturb(seed);
    Replica follower = machines.Open(&machines.disks[1], "b", "a");
    machines.Run(leader, absl::Milliseconds(5 * (seed % 60)));
    bool has_failed = false;
    disk.Intercept([&has_failed](const FaultFileSystem::Call& call) {
      const bool fails = !has_failed && call.name == "WriteAt" && !IsOfReplica(call);
      has_failed = has_failed || fails;
      return fails ? FaultFileSystem::ErrorOf(Fault::kIoError, call) : absl::OkStatus();
    });
    static_cast<void>(topic.Append({.value = "2"}));
    REQUIRE(leader.log().Reopen().ok());
    machines.Run(leader, absl::Seconds(1));
    machines.network.Heal();
    machines.Run(leader, absl::Seconds(30));
    REQUIRE(topic.Append({.value = "after"}).ok());
    machines.Run(leader, absl::Seconds(30));
    REQUIRE(EndOf(follower, "t") == EndOf(leader, "t"));
  }
}

TEST_CASE("Replica::Open fails with DataLoss if a stored entry is older than its predecessor",
          "[replication]") {
  Machines machines;
  {
    machines.Open(&machines.disks[0], "a");
  }
  {
    LogOptions options = machines.LogOn(&machines.disks[0]);
    options.directory = "log/replica";
    Log log = *Log::Open(options);
    std::string entry("\1\0",
                      2);  // version; then predecessor (9, 9), entry (5, 1), committed (0, 0)
    for (const int64_t number : {9, 9, 5, 1, 0, 0}) {
      entry.append(reinterpret_cast<const char*>(&number), sizeof number);
    }
    REQUIRE(log.OpenTopic("cuts")->Append({.value = entry}).ok());
  }
  CHECK(absl::IsDataLoss(machines.TryOpen(&machines.disks[0], "a", "").status()));
}

TEST_CASE("a replica whose elected epoch is one that backups use is not treated as restored",
          "[replication]") {
  Machines machines;
  FileSystem* const disk = &machines.disks[0];
  REQUIRE(machines.Open(disk, "a").AwaitLeadership(absl::Seconds(10)).ok());
  internal::Checkpoint checkpoint = *internal::ReadCheckpoint(disk, "log");
  checkpoint.leader_epoch = internal::kEpochsPerBlock;
  REQUIRE(internal::ReplaceFile(disk, internal::CheckpointPath("log"),
                                internal::EncodeCheckpoint(checkpoint))
              .ok());
  machines.Open(disk, "a", /*leader=*/"b");
  const internal::Checkpoint recovered = *internal::ReadCheckpoint(disk, "log");
  CHECK(recovered.generation > checkpoint.generation);
  CHECK(recovered.leader_epoch == checkpoint.leader_epoch);
}

}  // namespace
}  // namespace eventlog::test
