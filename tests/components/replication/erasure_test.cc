// Tests that an erasure on the leader reaches the files of every replica. The time is simulated.
#include <string>

#include "components/replication/machines.h"
#include "components/replication/replica_set.h"
#include "eventlog/errors.h"
#include "eventlog/event_store.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

enum class Method { kCompact, kDeleteTopic, kDeleteRecords, kErase, kDeadline, kHide };

constexpr absl::Duration kDeadline = absl::Seconds(20);

Method AnyCall() {
  return GENERATE(Method::kCompact, Method::kDeleteTopic, Method::kDeleteRecords, Method::kErase);
}

LogOptions OptionsFor(Method method) {
  LogOptions options = {.max_write_bytes = 256 << 10, .max_record_bytes = 256 << 10};
  options.tuning.journal_bytes = 1 << 20;
  if (method == Method::kDeadline) {  // both intervals add to the deadline
    options.tuning.retention_check_interval = absl::Seconds(1);
    options.tuning.checkpoint_interval = absl::Seconds(1);
  }
  return options;
}

// Three replicas that all store the value "SECRET", in a topic that suits the method.
struct Secrets : ReplicaSet {
  explicit Secrets(Method its_method)
      : ReplicaSet("abc", OptionsFor(its_method)), method(its_method) {
    if (has_events()) {
      const EventStore store = Must(EventStore::Open((*this)['a'].log(), "s"));
      REQUIRE(store.Append({{"ann", "Noted", "SECRET"}, {"bob", "Noted", "KEPT"}}).ok());
    } else {
      TopicOptions options = {.segment_bytes = 1 << 20};
      if (method == Method::kCompact || method == Method::kDeadline) {
        options.cleanup_policy = CleanupPolicy::kCompact;
        options.configs = {{"delete.retention.ms", "5000"}};
      }
      if (method == Method::kDeadline) {
        options.configs.emplace_back("max.compaction.lag.ms",
                                     std::to_string(absl::ToInt64Milliseconds(kDeadline)));
      }
      const Topic topic = Must((*this)['a'].log().OpenTopic("s", options));
      REQUIRE(topic.Append({.key = "ann", .value = "SECRET"}).ok());
      for (int i = 0; method == Method::kDeleteRecords && i < 12; ++i) {  // rolls the segment
        REQUIRE(topic.Append({.value = std::string(100'000, 'x')}).ok());
      }
      REQUIRE(topic.Append({.key = "bob", .value = "KEPT"}).ok());
    }
    Run(absl::Seconds(1));
    for (const char name : std::string("abc")) REQUIRE(Files(name) != "");
  }

  bool has_events() const { return method == Method::kErase || method == Method::kHide; }
  std::string Files(char name) { return FilesContaining(&DiskOf(name), "SECRET"); }

  absl::Status Erase(char name = 'a') {
    Log& log = (*this)[name].log();
    if (method == Method::kDeleteTopic) return log.DeleteTopic("s");
    if (has_events()) {
      const EventStore store = Must(EventStore::Open(log, "s"));
      const Erasure ann = {.stream = "ann"};
      if (method == Method::kErase) return store.Erase(ann).status();
      return store.Hide({ann}, kDeadline).status();
    }
    const Topic topic = Must(log.OpenTopic("s"));
    if (method == Method::kDeleteRecords) return topic.DeleteRecords(0, 13);
    const absl::Status deleted = topic.Append({.key = "ann"}).status();
    return deleted.ok() && method == Method::kCompact ? topic.Compact() : deleted;
  }

  void CheckErased(const std::string& names) {
    for (const char name : names) {
      CAPTURE(name, static_cast<int>(method));
      CHECK(Files(name) == "");
      if (method != Method::kDeleteTopic) CHECK(FilesContaining(&DiskOf(name), "KEPT") != "");
    }
  }

  const Method method;
};

TEST_CASE("after one erasing call, no file of an in-sync replica contains the value",
          "[replication]") {
  Secrets set(AnyCall());
  if (GENERATE(false, true)) set.Run(absl::Seconds(70));  // until the records are in segments
  REQUIRE(set.Erase().ok());
  set.CheckErased("abc");
  CHECK(set.InSync('a') == "abc");
  CHECK(set.TakeEvents('a', LogEvent::Kind::kErasureIncomplete).empty());
  SECTION("a power loss does not bring it back") {
    for (auto& [name, member] : set.members) member.machine->memory.CutPower();
    set.Kill("abc");
    for (const char name : std::string("abc")) set.Start(name);
    CHECK(set.Pause("abc") < absl::Seconds(15));
    set.Run(absl::Seconds(5));
    set.CheckErased("abc");
  }
  SECTION("a replica that is added later never receives it") {
    set.Start('d');
    for (int step = 0; step < 10; ++step, set.Run(absl::Milliseconds(500))) {
      REQUIRE(set.Files('d') == "");
    }
    CHECK(set.InSync('a') == "abcd");
    set.CheckErased("d");
  }
}

TEST_CASE("every replica erases a value by its deadline", "[replication]") {
  Secrets set(GENERATE(Method::kDeadline, Method::kHide));
  if (set.has_events()) {
    for (const char name : std::string("bc")) REQUIRE(EventStore::Open(set[name].log(), "s").ok());
  }
  REQUIRE(set.Erase().ok());
  std::string running = "abc";
  SECTION("under one leader") {}
  SECTION("after a step-down") { REQUIRE(set['a'].StepDown().ok()); }
  SECTION("after a failover") {
    set.Kill("a");
    running = "bc";
  }
  set.Run(kDeadline + absl::Seconds(set.has_events() ? 0 : 2));
  set.CheckErased(running);
  if (running == "bc") set.Start('a');
  set.Start('d');
  set.Run(kDeadline + absl::Seconds(2));
  set.CheckErased("abcd");
}

TEST_CASE("a replica that has missed a compaction deadline erases the value when it returns",
          "[replication]") {
  Secrets set(Method::kDeadline);
  set.Kill("c");
  REQUIRE(set.Erase().ok());
  set.Run(kDeadline + absl::Seconds(2));
  set.CheckErased("ab");
  set.Start('c');
  set.Run(kDeadline / 10);
  set.CheckErased("c");
}

TEST_CASE("a replica that was offline erases the value before it is in sync again",
          "[replication]") {
  Secrets set(AnyCall());
  set.Kill("c");
  REQUIRE(set.Erase().ok());
  set.CheckErased("ab");
  set.Run(absl::Seconds(GENERATE(1, 90)));  // the tombstone's retention is 5 s
  const auto reported = set.TakeEvents('a', LogEvent::Kind::kErasureIncomplete);
  REQUIRE_FALSE(reported.empty());
  CHECK_THAT(reported[0], Catch::Contains("replica c is not in sync"));
  set.Start('c');
  for (int step = 0; set.InSync('a') != "abc"; ++step, set.Run(absl::Milliseconds(50))) {
    REQUIRE(step < 200);
  }
  set.CheckErased("abc");
}

TEST_CASE("a replica that has missed a tombstone does not revive the key when it leads",
          "[replication]") {
  Secrets set(GENERATE(Method::kCompact, Method::kDeadline));
  set.Kill("c");
  REQUIRE(set.Erase().ok());
  for (int round = 0; round < 3; ++round) {  // each could expire the tombstone
    set.Run(absl::Seconds(30));
    const Topic topic = Must(set['a'].log().OpenTopic("s"));
    REQUIRE(topic.Append({.key = "eve", .value = "other"}).ok());
    for (const char name : std::string("ab")) {
      REQUIRE(Must(set[name].log().OpenTopic("s")).Compact().ok());
    }
  }
  set.Start('c');
  set.Run(absl::Seconds(5));
  REQUIRE(set.InSync('a') == "abc");
  set.Stop('b');
  set.Run(absl::Seconds(1));
  REQUIRE(set['a'].StepDown().ok());
  REQUIRE(set.Pause("c") < absl::Seconds(1));
  const Topic topic = Must(set['c'].log().OpenTopic("s"));
  CHECK_FALSE(Must(topic.Latest("ann")).value.has_value());
  CHECK(Must(topic.Latest("bob")).value == "KEPT");
  set.CheckErased("abc");
}

TEST_CASE("tombstones are kept for an absent member until it is removed", "[replication]") {
  Secrets set(Method::kCompact);
  set.Kill("c");
  REQUIRE(set.Erase().ok());
  const Topic topic = Must(set['a'].log().OpenTopic("s"));
  const bool is_removed = GENERATE(false, true);
  if (is_removed) REQUIRE(set['a'].RemoveMember("c").ok());
  set.Run(absl::Seconds(10));
  REQUIRE(topic.Compact().ok());
  ConsumerRecords records;
  REQUIRE(topic.History("ann", 0, &records).ok());
  CHECK(records.empty() == is_removed);
}

TEST_CASE("an erasure that a follower cannot execute fails, and is finished later",
          "[replication]") {
  Secrets set(Method::kCompact);
  set.DiskOf('c').Intercept([](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "Rename" && call.path.starts_with("log/segments/");
    return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                 : absl::OkStatus();
  });
  CHECK_THAT(set.Erase().ToString(), Catch::Contains("replica c cannot erase its copies"));
  CHECK(set['a'].Describe().problem.starts_with("c: "));
  set.DiskOf('c').Heal();
  set.Run(absl::Seconds(10));
  set.CheckErased("abc");
  CHECK(set['a'].Describe().problem == "");
}

TEST_CASE("an erasure reaches a follower without a coordinator", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  const Topic topic =
      Must(leader.log().OpenTopic("s", {.cleanup_policy = CleanupPolicy::kCompact}));
  machines.Run(leader, absl::Seconds(2));
  REQUIRE(topic.AppendAll({{.key = "ann", .value = "SECRET"}, {.key = "ann"}}).ok());
  REQUIRE(FilesContaining(&machines.disks[1], "SECRET") != "");
  REQUIRE(topic.Compact().ok());
  CHECK(FilesContaining(&machines.disks[0], "SECRET") == "");
  CHECK(FilesContaining(&machines.disks[1], "SECRET") == "");
}

}  // namespace
}  // namespace eventlog::test
