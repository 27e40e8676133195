// Tests what an operator sees of a replica set, and the commands that change it. The time is
// simulated, and the lease has its default length of 10 s.
#include <string>
#include <vector>

#include "components/replication/machines.h"
#include "components/replication/replica_set.h"
#include "eventlog/errors.h"
#include "eventlog/metrics.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/prometheus.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Kind = LogEvent::Kind;

Samples MetricsOf(Replica& replica) {
  return PrometheusReader::Read(PrometheusText(replica.log()));
}

TopicOptions WithMinInSync(int count) {
  return {.configs = {{"kafka.min.insync.replicas", std::to_string(count)}}};
}

TEST_CASE("every replica describes the whole set", "[replication]") {
  ReplicaSet set;
  const ReplicaSetDescription of_leader = set['a'].Describe();
  CHECK_FALSE(of_leader.log_id.empty());
  for (const char name : std::string("abc")) {
    CAPTURE(name);
    const ReplicaSetDescription described = set[name].Describe();
    CHECK(described.problem == "");
    CHECK(described.is_ready);
    CHECK(described.log_id == of_leader.log_id);
    CHECK(described.epoch == of_leader.epoch);
    CHECK(described.min_in_sync == 2);
    CHECK(set.InSync(name) == "abc");
    for (const ReplicaDescription& replica : described.replicas) {
      CHECK(replica.is_leader == (replica.name == "a"));
      CHECK((replica.id == described.self) == (replica.name[0] == name));
      CHECK(replica.is_online);
      CHECK(replica.lag == absl::ZeroDuration());
    }
  }
  set.Stop('c');
  CHECK_THAT(set['c'].Describe().problem, Contains("closed"));
}

TEST_CASE("a set with an unresponsive follower is described as degraded", "[replication]") {
  ReplicaSet set;
  set.Isolate('c');
  REQUIRE(set.Append('a').ok());
  set.Run(absl::Seconds(15));
  for (const char name : std::string("ab")) {
    const ReplicaSetDescription described = set[name].Describe();
    CHECK(described.problem == "c does not respond");
    CHECK(described.is_ready);
    CHECK(described.replicas.at(2).lag > absl::Seconds(10));
    CHECK(set.InSync(name) == "ab");
  }
  CHECK_FALSE(set['c'].Describe().is_ready);
  CHECK_THAT(set['c'].Describe().problem, Contains("there is no leader, or it does not respond"));
  const Samples metrics = MetricsOf(set['a']);
  CHECK(metrics.at("eventlog_replica_degraded") == 1);
  CHECK(metrics.at(R"(eventlog_replica_in_sync{replica="c"})") == 0);
  set.Heal();
  set.Run(absl::Seconds(10));
  CHECK(set['a'].Describe().problem == "");
}

TEST_CASE("the metrics of every replica name a slow follower", "[replication]") {
  ReplicaSet set;
  set.members.at('c').transport->delay = absl::Milliseconds(300);
  for (int i = 0; i < 20; ++i, set.Run(absl::Milliseconds(100))) REQUIRE(set.Append('a').ok());
  for (const char name : std::string("abc")) {
    CAPTURE(name);
    const Samples metrics = MetricsOf(set[name]);
    CHECK(metrics.at("eventlog_replica_leader") == (name == 'a' ? 1 : 0));
    CHECK(metrics.at("eventlog_replica_epoch") == static_cast<double>(set['a'].Describe().epoch));
    CHECK(metrics.at("eventlog_replica_min_in_sync") == 2);
    CHECK(metrics.at("eventlog_replica_degraded") == 0);
    CHECK(metrics.at(R"(eventlog_replica_in_sync{replica="c"})") == 1);
    CHECK(metrics.at(R"(eventlog_replica_lag_seconds{replica="b"})") < 0.1);
    CHECK(metrics.at(R"(eventlog_replica_lag_seconds{replica="c"})") > 0.25);
  }
  set.members.at('c').transport->delay = absl::ZeroDuration();
  set.Run(absl::Seconds(15));
  CHECK(MetricsOf(set['a']).at(R"(eventlog_replica_lag_seconds{replica="c"})") == 0);
}

TEST_CASE("the observer learns of changes of the role and of the ISR", "[replication]") {
  ReplicaSet set;
  const std::string epoch = std::to_string(set['a'].Describe().epoch);
  CHECK(set.TakeEvents('a', Kind::kLeader) ==
        std::vector<std::string>{"this replica leads in epoch " + epoch});
  CHECK(set.TakeEvents('a', Kind::kInSyncChanged).back() ==
        "in-sync replicas: a, b, c; writes require 2");
  set.Stop('c');
  set.Run(absl::Seconds(1));
  CHECK(set.TakeEvents('a', Kind::kInSyncChanged) ==
        std::vector<std::string>{"in-sync replicas: a, b; writes require 2"});
  REQUIRE(set['a'].StepDown().ok());
  set.Run(absl::Seconds(1));
  CHECK(set.TakeEvents('a', Kind::kFollower).size() == 1);
  CHECK(set.TakeEvents('a', Kind::kLeader).empty());
  CHECK(set.TakeEvents('b', Kind::kLeader).size() == 1);
  CHECK(set.TakeEvents('b', Kind::kFollower).empty());
}

TEST_CASE("StepDown hands the leadership to an in-sync follower within a second", "[replication]") {
  ReplicaSet set;
  set.Run(absl::Milliseconds(GENERATE(0, 450, 1950)));
  for (int round = 1; round <= 3; ++round) {
    const char leader = set.Leaders().at(0);
    const absl::Duration begun = set.clock.Monotonic();
    REQUIRE(set[leader].StepDown().ok());
    set.Pause("abc");
    CHECK(set.clock.Monotonic() - begun < absl::Seconds(1));
    CHECK(ReasonOf(set.Append(leader)) == ErrorReason::kNotLeader);
    CHECK(ReasonOf(set[leader].StepDown()) == ErrorReason::kNotLeader);
    set.Run(absl::Seconds(1));
    CHECK(EndOf(set[leader], "t") == round);
    CHECK(set.InSync(set.Leaders().at(0)) == "abc");
  }
}

TEST_CASE("a leader continues if StepDown finds no successor", "[replication]") {
  ReplicaSet set("ab");
  SECTION("the follower has left") { set.Stop('b'); }
  SECTION("the follower has just died") { set.Kill("b"); }
  SECTION("the follower cannot reach the coordinator") { set.coordination.Isolate("b"); }
  set.Run(absl::Milliseconds(100));
  CHECK_FALSE(set['a'].StepDown().ok());
  CHECK(set.Pause("a") < absl::Seconds(20));
}

TEST_CASE("the commands that need a coordinator fail without one", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(leader, absl::Seconds(5));
  CHECK(follower.Describe().problem == "");
  for (const absl::Status& status :
       {leader.StepDown(), leader.SetMinInSync(2), follower.ForceLeadership()}) {
    CHECK_THAT(status.ToString(), Contains("this replica has no coordinator"));
  }
  follower = Replica();
  CHECK(leader.RemoveMember("b").ok());
  CHECK(leader.Describe().replicas.size() == 1);
}

TEST_CASE("writes fail instead of the ISR shrinking below its minimum",
          "[replication][promise:in-sync]") {
  ReplicaSet set;
  if (GENERATE(false, true)) {
    set.Kill("bc");
  } else {
    set.Stop('b');
    set.Stop('c');
  }
  CHECK(ReasonOf(set.Append('a')) == ErrorReason::kTimedOut);
  for (int i = 0; i < 6; ++i, set.Run(absl::Seconds(10))) {
    CHECK(ReasonOf(set.Append('a')) == ErrorReason::kNotLeader);
    CHECK(set.InSync('a').size() >= 2);
  }
  CHECK_THAT(set['a'].Describe().problem, Contains("writes require 2 in-sync replicas"));
  CHECK_THAT(set['a'].AwaitLeadership(absl::Seconds(1)).ToString(), Contains("lower the minimum"));
  CHECK_FALSE(set['a'].Describe().is_ready);
  SECTION("either follower returns") {
    set.Start(GENERATE('b', 'c'));
    CHECK(set.Pause("abc") < absl::Seconds(15));
  }
  SECTION("the operator lowers the minimum, which rises again when three are in sync") {
    REQUIRE(set['a'].SetMinInSync(1).ok());
    CHECK(set.Pause("a") < absl::Seconds(15));
    CHECK(set.InSync('a') == "a");
    set.Start('b');
    set.Run(absl::Seconds(5));
    CHECK(set['a'].Describe().min_in_sync == 1);
    set.Start('c');
    set.Run(absl::Seconds(5));
    CHECK(set['a'].Describe().min_in_sync == 2);
  }
}

TEST_CASE("SetMinInSync accepts only a number that the ISR can meet", "[replication]") {
  ReplicaSet set;
  for (const int32_t count : {-1, 0, 1, 4}) {
    CHECK(ReasonOf(set['a'].SetMinInSync(count)) == ErrorReason::kInvalidOption);
  }
  CHECK(ReasonOf(set['b'].SetMinInSync(3)) == ErrorReason::kNotLeader);
  REQUIRE(set['a'].SetMinInSync(3).ok());
  REQUIRE(set['a'].StepDown().ok());
  set.Run(absl::Seconds(5));
  const char leader = set.Leaders().at(0);
  CHECK(set[leader].Describe().min_in_sync == 3);
  set.Kill("a");
  CHECK(ReasonOf(set.Append(leader)) == ErrorReason::kTimedOut);
  set.Run(absl::Seconds(30));
  CHECK(set.Leaders() == "");
  // Both are cut off from a third replica, so either may hold the lease.
  CHECK((set['b'].SetMinInSync(2).ok() || set['c'].SetMinInSync(2).ok()));
  CHECK(set.Pause("bc") < absl::Seconds(15));
}

TEST_CASE("a replica set honors min.insync.replicas", "[replication][promise:in-sync]") {
  const int required = GENERATE(2, 3);
  ReplicaSet set(required == 2 ? "ab" : "abc");
  const Topic topic = Must(set['a'].log().OpenTopic("r", WithMinInSync(required)));
  REQUIRE(topic.Append({.value = "r"}).ok());
  set.Stop('b');
  set.Run(absl::Seconds(1));
  CHECK(ReasonOf(topic.Append({.value = "r"}).status()) == ErrorReason::kNotEnoughReplicas);
  CHECK(set.Append('a').ok());
  set.Start('b');
  CHECK(topic.Append({.value = "r"}).ok());
  CHECK(EndOf(set['a'], "r") == 2);
  set.Kill("b");  // a record that too few replicas store is not acknowledged
  CHECK(ReasonOf(topic.Append({.value = "r"}).status()) == ErrorReason::kTimedOut);
  CHECK(set.TakeEvents('a', Kind::kOneCopy).empty());
}

TEST_CASE("a standalone log accepts min.insync.replicas and reports its single copy",
          "[replication]") {
  ManualClock clock;
  MemoryFileSystem disk;
  std::vector<std::string> topics;
  LogOptions options = {.directory = "log", .clock = &clock, .file_system = &disk};
  options.observer = [&](const LogEvent& event) {
    if (event.kind == Kind::kOneCopy) topics.emplace_back(event.topic);
  };
  Log log = Must(Log::Open(options));
  REQUIRE(log.OpenTopic("one", WithMinInSync(1)).ok());
  CHECK(Must(log.OpenTopic("two", WithMinInSync(2))).Append({.value = "r"}).ok());
  REQUIRE(log.RunMaintenance().ok());
  CHECK(topics == std::vector<std::string>{"two"});
}

TEST_CASE("RemoveMember forgets a stopped replica, which then cannot rejoin", "[replication]") {
  ReplicaSet set;
  CHECK_THAT(set['a'].RemoveMember("x").ToString(), Contains("the members are a, b, c"));
  CHECK_THAT(set['a'].RemoveMember("a").ToString(), Contains("a is running"));
  CHECK_THAT(set['a'].RemoveMember("c").ToString(), Contains("c is running"));
  CHECK(ReasonOf(set['b'].RemoveMember("c")) == ErrorReason::kNotLeader);
  GENERATE(false, true) ? set.Kill("c") : set.Stop('c');
  REQUIRE(set['a'].RemoveMember("c").ok());
  set.Run(absl::Seconds(5));
  for (const char name : std::string("ab")) {
    CHECK(set[name].Describe().replicas.size() == 2);
    CHECK(set[name].Describe().problem == "");
  }
  set.Start('c');
  CHECK(ReasonOf(set['c'].AwaitLeadership(absl::Seconds(5))) == ErrorReason::kWrongLog);
  set.Run(absl::Seconds(5));
  CHECK(set['a'].Describe().replicas.size() == 2);
  set.Stop('b');
  CHECK_THAT(set['a'].RemoveMember("b").ToString(), Contains("one of the minimum"));
}

TEST_CASE("a new replica replaces the member at its address", "[replication]") {
  ReplicaSet set;
  REQUIRE(set.Append('a').ok());
  const char name = GENERATE('a', 'c');
  const uint64_t old_id = set[name].Describe().self;
  if (GENERATE(false, true)) set.Kill({name});
  set.LoseDisk(name);
  set.Start(name);
  set.Run(absl::Seconds(30));
  const ReplicaSetDescription described = set['b'].Describe();
  CHECK(described.problem == "");
  CHECK(described.replicas.size() == 3);
  for (const ReplicaDescription& replica : described.replicas) CHECK(replica.id != old_id);
  CHECK(set.InSync('b') == "abc");
  CHECK(EndOf(set[name], "t") == 1);
}

TEST_CASE("ForceLeadership fails while there is a leader", "[replication]") {
  ReplicaSet set;
  CHECK_THAT(set['a'].ForceLeadership().ToString(), Contains("is the leader already"));
  if (GENERATE(false, true)) set.links.Isolate("b");
  CHECK_THAT(set['b'].ForceLeadership().ToString(), Contains("replica a is the leader"));
  CHECK(set.Leaders() == "a");
}

TEST_CASE("ForceLeadership names the most complete reachable replica", "[replication]") {
  ReplicaSet set("abcd");
  for (const char name : std::string("dc")) {
    REQUIRE(set.Append('a').ok());
    set.Stop(name);
  }
  REQUIRE(set.Append('a').ok());
  const std::string log_id = set['a'].Describe().log_id;
  set.Kill("ab");
  set.Start('c');
  set.Start('d');
  set.Run(absl::Minutes(1));
  REQUIRE(set.Leaders() == "");
  CHECK_THAT(set['d'].ForceLeadership().ToString(), Contains("replica c is the most complete"));
  REQUIRE(set['c'].ForceLeadership().ok());
  CHECK(set.Pause("c") < absl::Seconds(5));
  set.Run(absl::Seconds(5));
  CHECK(set.InSync('c') == "cd");
  CHECK(set['d'].Describe().log_id != log_id);
  CHECK(EndOf(set['d'], "t") == 3);
  set.Start('a');  // it has a record that the others have lost
  CHECK(ReasonOf(set['a'].AwaitLeadership(absl::Seconds(5))) == ErrorReason::kWrongLog);
  CHECK(set.Pause("c") == absl::ZeroDuration());
}

TEST_CASE("ForceLeadership lowers the minimum for the only surviving replica", "[replication]") {
  ReplicaSet set;
  set.Stop('c');
  REQUIRE(set.Append('a').ok());
  set.Kill("ab");
  set.Start('c');
  REQUIRE(set['c'].ForceLeadership().ok());
  CHECK(set.Pause("c") < absl::Seconds(1));
  CHECK(set['c'].Describe().min_in_sync == 1);
}

TEST_CASE("a rollback that loses a removal from the ISR does not let the stale replica lead",
          "[replication][promise:failover]") {
  ReplicaSet set;
  const Coordinator::Entry before = set.record.entry;
  set.Kill("c");
  REQUIRE(set.Append('a').ok());
  REQUIRE(set.InSync('a') == "ab");
  const std::string dead = GENERATE("a", "ab");
  set.Kill(dead);
  set.record.RollBack(before);
  set.Start('c');
  for (int second = 0; second < 60; ++second, set.Run(absl::Seconds(1))) {
    REQUIRE(set.Leaders() == "");
  }
  CHECK_THAT(set['c'].Describe().problem, Contains("may have rolled it back"));
  for (const char name : dead) set.Start(name);
  CHECK(set.Pause("abc") < absl::Seconds(15));
  set.Run(absl::Seconds(5));
  for (const char name : std::string("abc")) CHECK(EndOf(set[name], "t") == 2);
  CHECK(set['c'].Describe().problem == "");
}

TEST_CASE("a replica that was cut off between two rollbacks compares its log again",
          "[replication][promise:failover]") {
  ReplicaSet set;
  const Coordinator::Entry before = set.record.entry;
  set.coordination.Isolate("a");
  set.record.RollBack(before);
  set.Run(absl::Seconds(4));  // "c" learns that all logs are equal
  set.Heal();
  set.Isolate('c');
  set.Run(absl::Seconds(3));
  REQUIRE(set.Pause("ab") < absl::Seconds(30));
  set.Run(absl::Seconds(10));
  set.Kill("ab");
  set.record.RollBack(before);
  set.Run(absl::Seconds(30));
  CHECK(set.record.entry.version == before.version);
}

TEST_CASE("after a rollback, no replica trusts the last report of a leader that has died",
          "[replication][promise:failover]") {
  ReplicaSet set("ab");
  set.Stop('b');
  set.Run(absl::Seconds(1));
  set.coordination.Isolate("a");
  set.record.RollBack(set.record.entry);
  set.Start('b');
  set.Run(absl::Seconds(3));  // "b" learns that the logs are equal
  set.links.Isolate("a");
  REQUIRE(set.Append('a').ok());
  set.Kill("a");
  set.Run(absl::Seconds(30));
  REQUIRE(set.Leaders() == "");
  set.Start('a');
  CHECK(set.Pause("ab") < absl::Seconds(15));
  set.Run(absl::Seconds(5));
  CHECK(EndOf(set['b'], "t") == 2);
}

TEST_CASE("a running leader repairs a rolled-back record without an operator",
          "[replication][promise:failover]") {
  ReplicaSet set;
  const Coordinator::Entry before = set.record.entry;
  set.Kill("c");
  REQUIRE(set.Append('a').ok());
  set.record.RollBack(GENERATE(false, true) ? before : set.record.entry);
  for (int second = 0; second < 20; ++second, set.Run(absl::Seconds(1))) {
    CHECK(set.Pause("a") < absl::Seconds(3));
  }
  CHECK_FALSE(set.record.entry.may_be_rolled_back);
  CHECK(set.InSync('b') == "ab");
}

}  // namespace
}  // namespace eventlog::test
