// Tests full copies of the log, with concurrent writes and machine failures.

#include <functional>
#include <utility>
#include <vector>

#include "components/replication/machines.h"
#include "eventlog/testing/fault_file_system.h"
#include "io/durable_file.h"
#include "replication/turns.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr std::size_t kLarge = 100'000;

void AppendLarge(Log& log, int count) {
  auto topic = log.OpenTopic("t");
  for (int i = 0; i < count; ++i) {
    REQUIRE(topic->Append({.value = std::string(kLarge, 'x')}).ok());
  }
}

// Accepts all available jobs and returns their number.
int FinishJobs(Log& log) {
  auto worker = Must(log.NewShareConsumer({.group = "workers", .topics = {"jobs"}}));
  ConsumerRecords records;
  for (int finished = 0;; ++finished) {
    REQUIRE(worker.Poll({}, &records).ok());
    if (records.empty()) return finished;
    REQUIRE(worker.Accept(records[0]).ok());
  }
}

TEST_CASE("a work queue that is reset during a full copy has the right state on the replica",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Log& log = leader.log();
  for (int i = 0; i < 3; ++i) REQUIRE(log.OpenTopic("jobs")->Append({.value = "job"}).ok());
  REQUIRE(FinishJobs(log) == 3);
  AppendLarge(log, 30);
  machines.copy_bytes_per_second = 1'000'000;
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(leader, absl::Seconds(1));
  REQUIRE(EndOf(standby, "t") < 30);
  REQUIRE(log.AlterOffsets("workers", {{"jobs", 0, 0}}).ok());  // redeliver all jobs
  REQUIRE(FinishJobs(log) == 3);
  machines.Run(leader, absl::Seconds(20));
  REQUIRE(EndOf(standby, "t") == 30);
  machines.network.Isolate("a");
  REQUIRE(standby.Promote().ok());
  CHECK(FinishJobs(standby.log()) == 0);
}

TEST_CASE("an interrupted full copy is completed from the new leader", "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  machines.max_write_bytes = 32 << 20;  // so that this replica keeps all entries
  Replica third = machines.Open(&machines.disks[2], "c", "a");
  machines.max_write_bytes = 1 << 20;
  AppendLarge(old.log(), 30);
  REQUIRE(old.log().AlterOffsets("g", {{"t", 0, 7}}).ok());
  for (int i = 0; i < 40; ++i) {  // until the records of the first commit are deleted
    REQUIRE(old.log().AlterOffsets("other", {{"t", 0, i % 30, -1, std::string(kLarge, 'x')}}).ok());
  }
  machines.Run(old, absl::Minutes(3));
  machines.copy_bytes_per_second = 1'000'000;
  {
    Replica standby = machines.Open(&machines.disks[1], "b", "a");
    machines.Run(old, absl::Seconds(2));
    REQUIRE(EndOf(standby, "t") < 30);
  }
  old = Replica();
  REQUIRE(third.Promote().ok());
  machines.copy_bytes_per_second = 0;
  Replica standby = machines.Open(&machines.disks[1], "b", "c");
  machines.Run(third, absl::Seconds(20));
  CHECK(EndOf(standby, "t") == 30);
  const auto committed = standby.log().CommittedOffsets("g");
  REQUIRE(committed->size() == 1);
  CHECK(committed->front().offset == 7);
}

TEST_CASE("several standbys can make full copies of the log concurrently", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  AppendLarge(leader.log(), 10);
  for (int i = 0; i < 30; ++i) {  // make the copy's description span several messages
    const std::string group = "group " + std::to_string(i);
    REQUIRE(
        leader.log().AlterOffsets(group, {{"t", 0, i % 10, -1, std::string(kLarge, 'x')}}).ok());
  }
  machines.Run(leader, absl::Minutes(3));
  machines.copy_bytes_per_second = 10'000'000;
  Replica second = machines.Open(&machines.disks[1], "b", "a");
  Replica third = machines.Open(&machines.disks[2], "c", "a");
  for (int i = 0; i < 100; ++i) {
    REQUIRE(leader.log().OpenTopic("t")->Append({.value = "more"}).ok());
    machines.Run(leader, absl::Milliseconds(100));
  }
  machines.Run(leader, absl::Seconds(5));
  CHECK(EndOf(second, "t") == 110);
  CHECK(EndOf(third, "t") == 110);
  CHECK(third.log().ListGroups()->size() == 30);
}

TEST_CASE("Replica::Open rejects repair modes and advises copying the log again", "[replication]") {
  Machines machines;
  LogOptions options = machines.LogOn(&machines.disks[0]);
  options.recovery_mode = RecoveryMode::kTruncate;
  const absl::Status refused = Replica::Open(options, machines.network.Node("a")).status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK(refused.message().find("copies the log again") != std::string::npos);
}

TEST_CASE("Replica::Open rejects read-only mode", "[replication]") {
  Machines machines;
  LogOptions options = machines.LogOn(&machines.disks[0]);
  options.open_mode = OpenMode::kReadOnly;
  const absl::Status refused = Replica::Open(options, machines.network.Node("a")).status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK(refused.message().find("Log::Open") != std::string::npos);
}

TEST_CASE("Replica::Open rejects a shared log", "[replication]") {
  Machines machines;
  const absl::Status refused =
      Replica::Open({.directory = "log", .shared = true}, machines.network.Node("a")).status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK(refused.message().find("cannot be shared") != std::string::npos);
}

TEST_CASE("a replica's full copy completes even if the leader deletes records during the copy",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  auto old = leader.log().OpenTopic("old");
  REQUIRE(old->Append({.value = "deleted"}).ok());
  AppendLarge(leader.log(), 30);
  machines.Run(leader, absl::Seconds(1));  // the leader discards its oldest entries
  machines.copy_bytes_per_second = 1'000'000;
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(leader, absl::Seconds(1));
  REQUIRE(EndOf(standby, "old") == 0);
  REQUIRE(old->DeleteRecords(0, 1).ok());
  REQUIRE(old->Append({.value = "new"}).ok());
  machines.Run(leader, absl::Minutes(1));
  CHECK(EndOf(standby, "old") == 2);
  CHECK(EndOf(standby, "t") == 30);
}

// Lets a test decide when each request is sent.
struct ControlledTransport final : Transport {
  using Send = std::function<void()>;

  absl::Status Serve(const std::string& address, Handler handler) override {
    return inner->Serve(address, std::move(handler));
  }
  void Call(const std::string& address, std::string request, Answer answer) override {
    on_request([=, this] { inner->Call(address, request, answer); });
  }
  std::shared_ptr<internal::Turns> turns() override { return inner->turns(); }

  Transport* inner = nullptr;
  std::function<void(const Send&)> on_request = [](const Send& send) { send(); };
};

TEST_CASE("a full copy skips no records if a response arrives before the follower is idle",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  AppendLarge(leader.log(), 30);
  const Topic kept = *leader.log().OpenTopic("kept");
  const Topic deleted = *leader.log().OpenTopic("deleted");  // the newest topic is copied first
  REQUIRE(kept.Append({.value = "kept"}).ok());
  REQUIRE(deleted.Append({.value = "deleted"}).ok());
  machines.Run(leader, absl::Seconds(1));  // the leader discards its oldest entries
  bool has_deleted = false;
  std::vector<ControlledTransport::Send> delayed;
  ControlledTransport transport;
  transport.inner = machines.network.Node("b").transport;
  Replica standby = *Replica::Open(machines.LogOn(&machines.disks[1]),
                                   {.transport = &transport, .address = "b", .leader = "a"});
  // Only the response that reports the deletion arrives immediately.
  transport.on_request = [&](const ControlledTransport::Send& send) {
    if (EndOf(standby, "deleted") != 0 || std::exchange(has_deleted, true)) {
      return delayed.push_back(send);
    }
    CHECK(deleted.DeleteRecords(0, 1).ok());
    send();
    transport.turns()->RunDue();
  };
  for (int step = 0; step < 100; ++step) {
    machines.Run(leader, absl::Milliseconds(50));
    for (const auto& send : std::exchange(delayed, {})) send();
  }
  CHECK(has_deleted);
  CHECK(EndOf(standby, "t") == 30);
  CHECK(standby.log().DescribeTopic("kept")->partitions[0].watermarks.log_start_offset == 0);
  CHECK(ReadTopic(&standby.log(), "kept").size() == 1);
}

TEST_CASE("a full copy completes while the leader keeps deleting its newest records or topics",
          "[replication]") {
  const bool deletes_topics = GENERATE(false, true);
  const int64_t kept = GENERATE(0, 3);
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Log& log = leader.log();
  AppendLarge(log, 30);
  const auto step = [&] {
    const Topic old = *log.OpenTopic("queue");
    const int64_t start = std::max<int64_t>(0, EndOf(leader, "queue") - kept);
    REQUIRE((deletes_topics ? log.DeleteTopic("queue") : old.DeleteRecords(0, start)).ok());
    REQUIRE(log.OpenTopic("queue")->AppendAll({{.value = "a"}, {.value = "b"}}).ok());
    machines.Run(leader, absl::Milliseconds(50));
  };
  for (int i = 0; i < 20; ++i) step();
  machines.copy_bytes_per_second = 1'000'000;
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  for (int i = 0; i < 200; ++i) step();
  REQUIRE(standby.lag() < absl::Seconds(2));
  machines.Run(leader, absl::Seconds(1));
  machines.network.Isolate("a");
  standby = Replica();
  standby = machines.Open(&machines.disks[1], "b");
  CHECK(EndOf(standby, "t") == 30);
  CHECK(EndOf(standby, "queue") == EndOf(leader, "queue"));
  CHECK(ReadTopic(&standby.log(), "queue").size() == ReadTopic(&log, "queue").size());
}

TEST_CASE("a full copy of many busy partitions completes while groups keep committing offsets",
          "[replication]") {
  constexpr int32_t kPartitions = 40;
  Machines machines;
  machines.max_write_bytes = 32 << 20;  // so that the leader keeps all entries
  {
    auto log = Log::Open(machines.LogOn(&machines.disks[0]));
    REQUIRE(log->OpenTopic("queue").ok());
    REQUIRE(log->AlterOffsets("g", {{"queue", 0, 0}}).ok());
    REQUIRE(log->OpenTopic("wide", {.partitions = kPartitions}).ok());
  }
  Replica leader = machines.Open(&machines.disks[0], "a");
  Log& log = leader.log();
  machines.copy_bytes_per_second = 100'000'000;  // one response per step
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  int64_t steps = 0;
  // Every ten steps, the commits fill a segment, which the checkpoint of DeleteRecords deletes.
  for (; steps < 5 * kPartitions; ++steps) {
    for (int32_t partition = 0; partition < kPartitions; ++partition) {
      REQUIRE(log.OpenTopic("wide")->Append({.value = "a", .partition = partition}).ok());
    }
    REQUIRE(log.OpenTopic("queue")->Append({}).ok());
    REQUIRE(log.AlterOffsets("g", {{"queue", 0, steps, -1, std::string(kLarge, 'x')}}).ok());
    REQUIRE(log.OpenTopic("queue")->DeleteRecords(0, steps).ok());
    machines.Run(leader, absl::Milliseconds(50));
  }
  REQUIRE(standby.lag() < absl::Seconds(2));
  machines.Run(leader, absl::Seconds(1));
  CHECK(EndOf(standby, "wide") == steps);
  CHECK(standby.log().CommittedOffsets("g")->at(0).offset == steps - 1);
}

TEST_CASE("a standby that is promoted just after its full copy has records that were being moved",
          "[replication]") {
  const bool restarts = GENERATE(false, true);
  for (int steps = 0;; ++steps) {
    REQUIRE(steps < 20);
    Machines machines;
    REQUIRE(Log::Open(machines.LogOn(&machines.disks[0]))->OpenTopic("from")->Append({}).ok());
    Replica leader = machines.Open(&machines.disks[0], "a");
    machines.copy_bytes_per_second = 1'000'000;  // one response per step
    Replica standby = machines.Open(&machines.disks[1], "b", "a");
    while (EndOf(standby, "from") < 0) machines.Run(leader, absl::Milliseconds(50));
    REQUIRE(EndOf(standby, "from") == 0);
    REQUIRE(leader.log().OpenTopic("to")->Append({}).ok());
    REQUIRE(leader.log().OpenTopic("from")->DeleteRecords(0, 1).ok());
    machines.Run(leader, steps * absl::Milliseconds(50));
    machines.network.Isolate("a");
    if (restarts) {
      standby = Replica();
      standby = machines.Open(&machines.disks[1], "b", "a");
    }
    if (absl::IsFailedPrecondition(standby.Promote())) continue;
    CHECK(EndOf(standby, "to") == 1);
    break;
  }
}

TEST_CASE("a producer's lingering records block neither replication nor deletion of old entries",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  auto topic = Must(leader.log().OpenTopic("x", {.linger = absl::Hours(1)}));
  auto producer = Must(leader.log().NewProducer());
  REQUIRE(producer.Send(topic, {.value = "waits"}).ok());
  AppendLarge(leader.log(), 50);
  machines.Run(leader, absl::Seconds(5));
  CHECK(EndOf(follower, "t") == 50);
  REQUIRE(producer.Flush().ok());
  CHECK(topic.GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("a follower erases deleted records from its journal", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  const Topic topic = *leader.log().OpenTopic("t");
  machines.Run(leader, absl::Seconds(2));
  REQUIRE(topic.Append({.value = std::string(5000, 'x') + "the-secret"}).ok());
  machines.Run(leader, absl::Seconds(1));
  const auto has_secret = [disk = &machines.disks[1]] {
    const std::vector<std::string> names = *disk->List("log/journal");
    return std::any_of(names.begin(), names.end(), [disk](const std::string& name) {
      return internal::ReadWholeFile(disk, "log/journal/" + name, 1 << 30)->find("the-secret") !=
             std::string::npos;
    });
  };
  REQUIRE(has_secret());
  REQUIRE(topic.DeleteRecords(0, 1).ok());
  machines.Run(leader, absl::Seconds(1));
  machines.Run(follower, absl::Minutes(3));
  CHECK(!has_secret());
}

// Makes a full copy while one file system call fails on the leader or on the follower, and restarts
// both. Returns false if there are fewer calls.
bool CopyWithFailingCall(int machine, int64_t failing) {
  Machines machines;
  FaultFileSystem files[] = {FaultFileSystem(&machines.disks[0]),
                             FaultFileSystem(&machines.disks[1])};
  {
    Log standalone = *Log::Open(machines.LogOn(&files[0]));
    const Topic topic = *standalone.OpenTopic("t");
    REQUIRE(topic.AppendAll({{.value = "a"}, {.value = "b"}, {.value = "c"}}).ok());
    REQUIRE(topic.DeleteRecords(0, 1).ok());
    REQUIRE(standalone.AlterOffsets("g", {{"t", 0, 2}}).ok());
  }
  files[machine].ResetCounts();
  files[machine].Intercept([failing](const FaultFileSystem::Call& call) {
    if (call.number != failing) return absl::OkStatus();
    return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call);
  });
  {
    auto leader = machines.TryOpen(&files[0], "a", ""),
         follower = machines.TryOpen(&files[1], "b", "a");
    for (int i = 0; i < 20 && leader.ok() && follower.ok(); ++i) {
      machines.clock.Advance(absl::Milliseconds(50));
      (machine == 0 ? follower : leader)->log().RunMaintenance().IgnoreError();
    }
  }
  const bool has_failed = files[machine].Count() >= failing;
  files[machine].Heal();
  Replica leader = machines.Open(&files[0], "a"), follower = machines.Open(&files[1], "b", "a");
  machines.Run(leader, absl::Seconds(2));
  REQUIRE(EndOf(follower, "t") == 3);
  CHECK(follower.log().OpenTopic("t")->GetWatermarks(0)->log_start_offset == 1);
  CHECK(follower.log().CommittedOffsets("g")->at(0).offset == 2);
  return has_failed;
}

TEST_CASE("a full copy completes after an I/O error at any call", "[replication]") {
  const int machine = GENERATE(0, 1);
  for (int64_t failing = 1;; ++failing) {
    CAPTURE(machine, failing);
    if (!CopyWithFailingCall(machine, failing)) break;
  }
}

}  // namespace
}  // namespace eventlog::test
