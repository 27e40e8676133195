// Tests how long appends pause when a follower, the leader or the coordinator fails. The time is
// simulated, and the lease has its default length of 10 s.
#include <string>

#include "components/replication/replica_set.h"
#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

// Corrupts the topic on this replica, and reads it.
void ReadCorruption(ReplicaSet& set, char name) {
  set.DiskOf(name).Intercept([](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "ReadAt" && call.path.starts_with("log/segments/");
    return fails ? absl::DataLossError("checksum mismatch") : absl::OkStatus();
  });
  Consumer consumer = Must(set[name].log().NewConsumer({.topics = {"t"}}));
  ConsumerRecords records;
  REQUIRE(absl::IsDataLoss(consumer.Poll({}, &records)));
}

// Appends enough that the first records are no longer in memory.
void FillSegments(ReplicaSet& set) {
  const Topic topic = Must(set['a'].log().OpenTopic("t"));
  for (int i = 0; i < 20; ++i) REQUIRE(topic.Append({.value = std::string(50'000, 'x')}).ok());
  set.Run(absl::Seconds(70));
}

// Failures at different times within the lease's renewal interval.
absl::Duration AnyPhase() { return absl::Milliseconds(GENERATE(0, 450, 1000, 1950)); }

TEST_CASE("a dead follower delays appends for less than two seconds", "[replication]") {
  ReplicaSet set;
  set.Run(AnyPhase());
  set.Isolate('c');
  CHECK(set.Pause("a") < absl::Seconds(2));
  CHECK(set.Pause("a") == absl::ZeroDuration());
}

TEST_CASE("a follower fsyncs only its entries for each write", "[replication]") {
  ReplicaSet set;
  const Topic topic = Must(set['a'].log().OpenTopic(
      "batches", {.segment_bytes = 16 << 20, .configs = {{"batch.bytes", "4096"}}}));
  int fsyncs = 0;
  set.DiskOf('b').Intercept([&fsyncs](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path.starts_with("log/journal/")) ++fsyncs;
    return absl::OkStatus();
  });
  for (int i = 0; i < 200; ++i) REQUIRE(topic.Append({.value = std::string(4096, 'x')}).ok());
  set.DiskOf('b').Intercept(nullptr);
  CHECK(fsyncs > 0);
  CHECK(fsyncs < 20);
}

TEST_CASE("a follower that has crashed once rejoins the ISR without a delay", "[replication]") {
  ReplicaSet set;
  set.Isolate('c');
  REQUIRE(set.Append('a').ok());
  set.links.Heal();
  set.coordination.Heal();
  set['c'] = Replica();
  set.Start('c');
  set.Run(absl::Seconds(1));
  set.Isolate('b');
  CHECK(set.Pause("a") < absl::Seconds(2));
}

TEST_CASE("a follower that keeps falling behind rarely delays appends", "[replication]") {
  ReplicaSet set;
  int delayed = 0;
  for (int round = 0; round < 30; ++round) {
    set.links.Isolate("c");
    delayed += set.Pause("a") > absl::ZeroDuration() ? 1 : 0;
    set.links.Heal();
    set.Run(absl::Seconds(6));
  }
  CHECK(delayed > 2);
  CHECK(delayed < 10);
  // It takes the place of the other follower before that one times out.
  set.Isolate('b');
  CHECK(set.Pause("a") < absl::Seconds(9));
  set.Heal();  // "b" is out of the ISR, but "c" needs a follower
  set.Isolate('a');
  CHECK(set['c'].AwaitLeadership(absl::Seconds(15)).ok());
}

TEST_CASE("a dead leader pauses appends for less than 13 seconds", "[replication]") {
  ReplicaSet set("ab");
  set.Run(absl::Milliseconds(GENERATE(0, 900, 1900)));
  set.Start('c');
  set.Run(absl::Seconds(2) + AnyPhase());
  set.Isolate('a');
  CHECK(set.Pause("bc") < absl::Seconds(13));
}

TEST_CASE("a planned restart of any replica pauses appends for less than a second",
          "[replication]") {
  ReplicaSet set;
  const absl::Duration interval = absl::Seconds(1) + AnyPhase();
  for (const char name : std::string("abccba")) {
    set.Run(interval);
    CAPTURE(interval, name, set.Leaders());
    set[name] = Replica();
    CHECK(set.Pause("abc") < absl::Seconds(1));
    set.Start(name);
    CHECK(set.Pause("abc") < absl::Seconds(1));
  }
}

TEST_CASE("appends continue without the coordinator while all in-sync followers respond",
          "[replication]") {
  ReplicaSet set;
  for (const char* name : {"a", "b", "c"}) set.coordination.Isolate(name);
  for (int second = 0; second < 60; ++second) {
    REQUIRE(set.Pause("a") == absl::ZeroDuration());
    set.Run(absl::Seconds(1));
  }
  SECTION("the leader stays when the coordinator is back") {
    set.Run(AnyPhase());
    set.coordination.Heal();
    set.Run(absl::Seconds(20));
    CHECK(set.Leaders() == "a");
  }
  SECTION("the leader steps down when a follower fails too") {
    set.links.Isolate("c");
    CHECK(ReasonOf(set.Append('a')) == ErrorReason::kTimedOut);
    CHECK(ReasonOf(set.Append('a')) == ErrorReason::kNotLeader);
    set.coordination.Heal();
    CHECK(set.Pause("abc") < absl::Seconds(30));
  }
}

TEST_CASE("a leader that alone has lost the coordinator is replaced", "[replication]") {
  ReplicaSet set;
  set.coordination.Isolate("a");
  set.Run(absl::Seconds(25));
  CHECK((set.Leaders() == "b" || set.Leaders() == "c"));
  CHECK(set.Pause("bc") == absl::ZeroDuration());
}

TEST_CASE("the followers replace a leader that reaches only the coordinator", "[replication]") {
  ReplicaSet set;
  set.Run(AnyPhase());
  set.links.Isolate("a");
  CHECK(set.Pause("bc") < absl::Seconds(15));
  set.Run(absl::Minutes(1));
  REQUIRE(set.Leaders().size() == 1);
  Log& log = set[set.Leaders()[0]].log();
  CHECK(log.OpenTopic("r", {.durability = Durability::kReplicated})->Append({.value = "r"}).ok());
  CHECK(set.reported.starts_with("no response from the leader at "));
}

TEST_CASE("the followers replace a leader whose responses are lost", "[replication]") {
  ReplicaSet set;
  for (auto& [name, member] : set.members) member.transport->deaf_to = "a";
  CHECK(ReasonOf(set.Append('a')) == ErrorReason::kTimedOut);
  CHECK(set.Pause("bc") < absl::Seconds(5));
}

TEST_CASE("no append fails while the leader of a pair finds out that its follower is dead",
          "[replication]") {
  ReplicaSet set("ab");
  set.Isolate('b');
  const absl::Duration begun = set.clock.Monotonic();
  CHECK(set.Append('a').ok());
  CHECK(set.clock.Monotonic() - begun < absl::Seconds(18));
}

TEST_CASE("a leader that has read corruption hands over to a follower", "[replication]") {
  ReplicaSet set("ab");
  FillSegments(set);
  ReadCorruption(set, 'a');
  set.Run(absl::Seconds(10));
  CHECK(set.Leaders() == "b");
  SECTION("it leads again only if no other replica does") {
    set.Start('c');
    set.Run(absl::Seconds(5));
    set['b'] = Replica();
    set.Run(absl::Seconds(1));
    CHECK(set.Leaders() == "c");
    set.Run(absl::Seconds(5));
    set.Isolate('c');
    set.Run(absl::Seconds(18));
    REQUIRE(set['a'].SetMinInSync(1).ok());
    CHECK(set.Pause("a") < absl::Seconds(2));
  }
  SECTION("two corrupt replicas do not take turns") {
    ReadCorruption(set, 'b');
    for (int second = 0; second < 60; ++second, set.Run(absl::Seconds(1))) {
      REQUIRE(set.Append('b').ok());
    }
  }
}

TEST_CASE("a replica without an address never leads other replicas", "[replication]") {
  ReplicaSet set("a");
  set.Start('r', /*has_address=*/false);
  set.Run(absl::Seconds(5));
  set['a'] = Replica();
  set.Run(absl::Minutes(1));
  CHECK(set.Leaders().empty());
  set.Start('a');
  CHECK(set.Pause("a") < absl::Seconds(3));
}

TEST_CASE("a replica without an address does not displace a slower one that can lead",
          "[replication]") {
  ReplicaSet set("ab");
  set.Start('r', /*has_address=*/false);
  for (int round = 0; round < 3; ++round) {
    set.Run(absl::Seconds(6));
    set.links.Isolate("b");
    REQUIRE(set.Append('a').ok());
    set.links.Heal();
  }
  set.Run(absl::Seconds(6));
  set.Isolate('a');
  CHECK(set['b'].AwaitLeadership(absl::Seconds(15)).ok());
}

TEST_CASE("a follower that cannot apply entries does not count as a copy", "[replication]") {
  ReplicaSet set("ab");
  const Topic replicated =
      Must(set['a'].log().OpenTopic("r", {.durability = Durability::kReplicated}));
  FaultFileSystem& disk = set.DiskOf('b');
  disk.Intercept([](const FaultFileSystem::Call& call) {
    const bool grows = call.name == "Allocate" || call.name == "WriteAt" || call.name == "OpenFile";
    return grows && !call.path.starts_with("log/replica")
               ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
               : absl::OkStatus();
  });
  REQUIRE(set['a'].log().OpenTopic("new").ok());
  set.Run(absl::Seconds(1));
  CHECK(set.Pause("a") == absl::ZeroDuration());
  CHECK(ReasonOf(replicated.Append({.value = "r"}).status()) == ErrorReason::kNotEnoughReplicas);
  disk.Heal();
  CHECK(replicated.Append({.value = "r"}).ok());
}

}  // namespace
}  // namespace eventlog::test
