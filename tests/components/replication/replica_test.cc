// Tests operational procedures: adding a standby, catching up after an outage, and promotion.
#include "eventlog/replica.h"

#include <filesystem>
#include <fstream>

#include "components/replication/machines.h"
#include "eventlog/errors.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_network.h"
#include "format/file_names.h"
#include "format/replica_status.h"
#include "support/catch.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

TEST_CASE("a standby can be added to an existing log", "[replication]") {
  Machines machines;
  {
    auto log = Log::Open(machines.LogOn(&machines.disks[0]));
    auto topic = log->OpenTopic("t", {.partitions = 2});
    for (int i = 0; i < 100; ++i) {
      REQUIRE(topic->Append({.value = std::string(10'000, 'x'), .partition = i % 2}).ok());
    }
    REQUIRE(log->AlterOffsets("g", {{"t", 0, 7}}).ok());
  }
  Replica leader = machines.Open(&machines.disks[0], "a");
  REQUIRE(leader.AwaitLeadership(absl::ZeroDuration()).ok());
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(leader, absl::Seconds(5));
  CHECK(EndOf(standby, "t") == 50);
  CHECK(standby.log().CommittedOffsets("g")->front().offset == 7);
  REQUIRE(leader.log().OpenTopic("t")->Append({.value = "new", .partition = 0}).ok());
  machines.Run(leader, absl::Seconds(5));
  CHECK(EndOf(standby, "t") == 51);
  CHECK(standby.leader() == "a");
  CHECK(standby.lag() <= absl::Seconds(5));
  CHECK(leader.lag() == absl::ZeroDuration());
}

TEST_CASE("a follower catches up by a full copy after a long outage", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  auto topic = leader.log().OpenTopic("t");
  const std::string value(100'000, 'x');
  REQUIRE(topic->Append({.value = value}).ok());
  machines.Run(leader, absl::Seconds(5));
  REQUIRE(EndOf(follower, "t") == 1);
  machines.network.Isolate("b");
  for (int i = 1; i < 50; ++i) REQUIRE(topic->Append({.value = value}).ok());
  machines.Run(leader, absl::Seconds(5));
  machines.network.Heal();
  machines.Run(leader, absl::Seconds(10));
  CHECK(EndOf(follower, "t") == 50);
  REQUIRE(topic->Append({.value = "after the copy"}).ok());
  machines.Run(leader, absl::Seconds(1));
  CHECK(EndOf(follower, "t") == 51);
}

TEST_CASE("a standby resumes a full copy after a restart", "[replication]") {
  Machines machines;
  {
    auto log = Log::Open(machines.LogOn(&machines.disks[0]));
    auto topic = log->OpenTopic("t");
    for (int i = 0; i < 30; ++i) REQUIRE(topic->Append({.value = std::string(100'000, 'x')}).ok());
  }
  Replica leader = machines.Open(&machines.disks[0], "a");
  machines.copy_bytes_per_second = 1'000'000;
  {
    Replica standby = machines.Open(&machines.disks[1], "b", "a");
    machines.Run(leader, absl::Seconds(1));
    CHECK(standby.log().ListTopics()->size() == 1);
    CHECK(EndOf(standby, "t") < 30);
  }
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(leader, absl::Seconds(20));
  CHECK(EndOf(standby, "t") == 30);
  REQUIRE(leader.log().OpenTopic("t")->Append({.value = "after the copy"}).ok());
  machines.Run(leader, absl::Seconds(1));
  CHECK(EndOf(standby, "t") == 31);
}

TEST_CASE("an entry larger than one message is replicated intact", "[replication]") {
  Machines machines;
  machines.max_write_bytes = 4 << 20;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  auto topic = leader.log().OpenTopic("t");
  machines.network.Disturb(1);
  WriteBatch batch;
  for (char c = 'a'; c < 'e'; ++c) batch.Append(*topic, {.value = std::string(900'000, c)});
  REQUIRE(leader.log().Write(batch).ok());
  machines.Run(leader, absl::Seconds(100));
  REQUIRE(EndOf(follower, "t") == 4);
  auto consumer = follower.log().NewConsumer({.topics = {"t"}});
  const ConsumerRecords records = MustPoll(*consumer);
  CHECK(records[0].value() == std::string(900'000, 'a'));
}

TEST_CASE("other replicas can follow a manually promoted standby", "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  Replica third = machines.Open(&machines.disks[2], "c", "a");
  REQUIRE(old.log().OpenTopic("t")->Append({.value = "1"}).ok());
  machines.Run(old, absl::Seconds(10));
  old = Replica();
  REQUIRE(standby.Promote().ok());
  REQUIRE(standby.log().OpenTopic("t")->Append({.value = "2"}).ok());
  third = Replica();
  third = machines.Open(&machines.disks[2], "c", "b");
  machines.Run(standby, absl::Seconds(10));
  CHECK(EndOf(third, "t") == 2);
  // The old leader has no entry that the new one lacks, so it may follow.
  old = machines.Open(&machines.disks[0], "a", "b");
  machines.Run(standby, absl::Seconds(10));
  CHECK(EndOf(old, "t") == 2);
}

TEST_CASE("a full copy started from the old leader continues from the promoted standby",
          "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  auto topic = old.log().OpenTopic("t");
  for (int i = 0; i < 50; ++i) REQUIRE(topic->Append({.value = std::string(100'000, 'x')}).ok());
  machines.Run(old, absl::Seconds(5));
  machines.copy_bytes_per_second = 1 << 20;
  Replica third = machines.Open(&machines.disks[2], "c", "a");
  machines.Run(old, absl::Seconds(2));
  REQUIRE(EndOf(third, "t") < 50);
  old = Replica();
  REQUIRE(standby.Promote().ok());
  third = Replica();
  third = machines.Open(&machines.disks[2], "c", "b");
  machines.Run(standby, absl::Seconds(20));
  CHECK(EndOf(third, "t") == 50);
}

TEST_CASE("a diverged old leader fails with kWrongLog instead of being overwritten",
          "[replication][promise:stray-replica]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  REQUIRE(old.log().OpenTopic("t")->Append({.value = "both"}).ok());
  machines.Run(old, absl::Seconds(10));
  machines.network.Isolate("a");
  REQUIRE(standby.Promote().ok());
  REQUIRE(old.log().OpenTopic("t")->Append({.value = "alone"}).ok());
  old = Replica();
  machines.network.Heal();
  old = machines.Open(&machines.disks[0], "a", "b");
  const absl::Status refused = old.AwaitLeadership(absl::Minutes(1));
  INFO(refused);
  CHECK(ReasonOf(refused) == ErrorReason::kWrongLog);
  CHECK(EndOf(old, "t") == 2);  // nothing is lost
}

TEST_CASE("Log::Open rejects a replica's log until its replica directory is removed",
          "[replication]") {
  const TempDir directory;
  {
    FaultNetwork network(Clock::System());
    auto replica = Replica::Open({.directory = directory.path()}, network.Node("a"));
    REQUIRE(replica->AwaitLeadership(absl::Seconds(60)).ok());
    REQUIRE(replica->log().OpenTopic("t")->Append({.value = "v"}).ok());
    std::ifstream file(internal::ReplicaStatusPath(directory.path()));
    const std::string text(std::istreambuf_iterator<char>(file), {});
    const internal::ReplicaStatus status = internal::ParseReplicaStatus(text);
    CHECK(status.leader == "a");
    CHECK(status.in_sync == 1);
  }
  const absl::Status refused = Log::Open({.directory = directory.path()}).status();
  INFO(refused);
  CHECK(ReasonOf(refused) == ErrorReason::kNotLeader);
  std::filesystem::remove_all(internal::ReplicaDirectory(directory.path()));
  auto log = Must(Log::Open({.directory = directory.path()}));
  CHECK(log.OpenTopic("t")->GetWatermarks(0)->high_watermark == 1);
  REQUIRE(log.Close().ok());
  REQUIRE(Log::Destroy(directory.path()).ok());
}

TEST_CASE("Replica::Open reports all invalid options in one error", "[replication]") {
  const absl::Status refused =
      Replica::Open({.memory = true}, {.address = "a", .leader = "a", .copy_bytes_per_second = -1})
          .status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK(refused.message().find("transport") != std::string::npos);
  CHECK(refused.message().find("own address") != std::string::npos);
  CHECK(refused.message().find("copy_bytes_per_second") != std::string::npos);
}

TEST_CASE("operations on a closed replica fail with kClosed", "[replication]") {
  Replica closed;
  CHECK(ReasonOf(closed.AwaitLeadership()) == ErrorReason::kClosed);
  CHECK(ReasonOf(closed.Promote()) == ErrorReason::kClosed);
  CHECK(ReasonOf(closed.log().OpenTopic("t").status()) == ErrorReason::kClosed);
  CHECK(closed.leader().empty());
}

TEST_CASE("a consumer that was opened on a follower resumes at the former leader's offsets",
          "[replication][promise:shared-fence]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  const Topic topic = *leader.log().OpenTopic("t");
  for (const char* value : {"a", "b"}) REQUIRE(topic.Append({.value = value}).ok());
  machines.Run(leader, absl::Seconds(5));
  auto consumer = standby.log().NewConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 1});
  ConsumerRecords records = MustPoll(*consumer);
  WriteBatch stale;
  stale.CommitOffsets(consumer->GroupMetadata(), records.NextOffsets());
  REQUIRE(leader.log().AlterOffsets("g", {{"t", 0, 2}}).ok());
  REQUIRE(topic.Append({.value = "c"}).ok());
  machines.Run(leader, absl::Seconds(5));
  leader = Replica();
  REQUIRE(standby.Promote().ok());

  CHECK(ReasonOf(standby.log().Write(stale)) == ErrorReason::kGroupActive);
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  CHECK(records.revoked().size() == 1);
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].value() == "c");
  CHECK(consumer->Commit() == absl::OkStatus());
}

TEST_CASE("a consumer on a follower waits for records before the committed offset",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  const Topic topic = *leader.log().OpenTopic("t");
  // A follower that copies a log can also receive an offset before its records.
  REQUIRE(leader.log().AlterOffsets("g", {{"t", 0, 1}}).ok());
  machines.Run(leader, absl::Seconds(5));
  auto consumer = follower.log().NewConsumer({.group = "g", .topics = {"t"}});
  ConsumerRecords records;
  CHECK(consumer->Poll(absl::Seconds(1), &records) == absl::OkStatus());
  for (const char* value : {"a", "b"}) REQUIRE(topic.Append({.value = value}).ok());
  REQUIRE(consumer->Poll(absl::Seconds(5), &records) == absl::OkStatus());
  REQUIRE(records.size() == 1);
  CHECK(records[0].value() == "b");
}

}  // namespace
}  // namespace eventlog::test
