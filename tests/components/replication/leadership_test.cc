// Tests which replica may lead, and which data it keeps, after operator errors and coordinator
// faults.
#include <string>

#include "components/replication/machines.h"
#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

void AppendTo(Replica& replica, int count, const std::string& value) {
  auto topic = Must(replica.log().OpenTopic("t"));
  for (int i = 0; i < count; ++i) REQUIRE(topic.Append({.value = value}).ok());
}

std::string LastIn(Replica& replica) {
  auto consumer = Must(replica.log().NewConsumer({.topics = {"t"}}));
  std::string last;
  ConsumerRecords records;
  do {
    REQUIRE(consumer.Poll({}, &records).ok());
    if (!records.empty()) last = records[records.size() - 1].value();
  } while (!records.caught_up());
  return last;
}

const std::string kLarge(100'000, 'x');

TEST_CASE("a standby with an incomplete copy of the log cannot be promoted", "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  AppendTo(old, 30, kLarge);
  machines.Run(old, absl::Seconds(1));
  machines.copy_bytes_per_second = 1'000'000;
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(old, absl::Seconds(1));
  REQUIRE(EndOf(standby, "t") < 30);
  machines.network.Isolate("a");
  const absl::Status refused = standby.Promote();
  CHECK(absl::IsFailedPrecondition(refused));
  CHECK(refused.message().find("incomplete copy of the log") != std::string::npos);
  standby = Replica();
  CHECK(absl::IsFailedPrecondition(machines.TryOpen(&machines.disks[1], "b", "").status()));
}

TEST_CASE("a partly copied replica fails with kWrongLog if it has records the new leader lacks",
          "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  AppendTo(old, 10, "both");
  machines.Run(old, absl::Seconds(2));
  machines.network.Isolate("b");
  AppendTo(old, 40, kLarge);
  machines.Run(old, absl::Seconds(15));
  machines.copy_bytes_per_second = 1'000'000;
  Replica third = machines.Open(&machines.disks[2], "c", "a");
  machines.Run(old, absl::Seconds(2));
  REQUIRE(EndOf(third, "t") > 10);
  old = Replica();
  third = Replica();
  machines.network.Heal();
  REQUIRE(standby.Promote().ok());
  AppendTo(standby, 1, "new");
  third = machines.Open(&machines.disks[2], "c", "b");
  CHECK(ReasonOf(third.AwaitLeadership(absl::Minutes(1))) == ErrorReason::kWrongLog);
}

TEST_CASE("reopening a standby without a leader address promotes it to leader", "[replication]") {
  Machines machines;
  Replica old = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  AppendTo(old, 1, "both");
  machines.Run(old, absl::Seconds(2));
  standby = Replica();
  old = Replica();
  old = machines.Open(&machines.disks[0], "a");
  AppendTo(old, 1, "alone");
  old = Replica();
  standby = machines.Open(&machines.disks[1], "b");
  AppendTo(standby, 1, "new");
  old = machines.Open(&machines.disks[0], "a", "b");
  const absl::Status refused = old.AwaitLeadership(absl::Minutes(1));
  CHECK(ReasonOf(refused) == ErrorReason::kWrongLog);
  CHECK(LastIn(old) == "alone");
  // The operator chooses to keep the old leader's data.
  standby = Replica();
  REQUIRE(old.Promote().ok());
  AppendTo(old, 1, "kept");
}

TEST_CASE("appends do not wait for a follower that was closed", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  AppendTo(leader, 1, "both");
  machines.Run(leader, absl::Seconds(2));
  standby = Replica();
  const absl::Duration closed = machines.clock.Monotonic();
  AppendTo(leader, 1, "alone");
  CHECK(machines.clock.Monotonic() - closed < absl::Seconds(1));
}

TEST_CASE("a standby's key index includes records received by a full copy", "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  auto topic = leader.log().OpenTopic("t", {.key_index = true});
  REQUIRE(topic->Append({.key = "k", .value = "old"}).ok());
  machines.Run(leader, absl::Seconds(2));
  const auto copied = standby.log().OpenTopic("t");
  REQUIRE(copied->Latest("k")->value == "old");
  machines.network.Isolate("b");
  REQUIRE(topic->Append({.key = "k", .value = "new"}).ok());
  for (int i = 0; i < 40; ++i) REQUIRE(topic->Append({.key = "other", .value = kLarge}).ok());
  machines.Run(leader, absl::Seconds(5));
  machines.network.Heal();
  machines.Run(leader, absl::Seconds(10));
  REQUIRE(EndOf(standby, "t") == 42);
  CHECK(copied->Latest("k")->value == "new");
}

TEST_CASE("a power loss after a work queue reset loses no acknowledged record on a replica",
          "[replication]") {
  Machines machines;
  {
    Replica leader = machines.Open(&machines.disks[0], "a");
    REQUIRE(leader.log().OpenTopic("jobs")->Append({.value = "job"}).ok());
    REQUIRE(leader.log().OpenTopic("jobs")->DeleteRecords(0, 1).ok());
    {
      auto worker = leader.log().NewShareConsumer({.group = "workers", .topics = {"jobs"}});
      ConsumerRecords records;
      REQUIRE(worker->Poll({}, &records).ok());
    }
    AppendTo(leader, 1, "acknowledged");
    REQUIRE(leader.log().AlterOffsets("workers", {{"jobs", 0, 1}}).ok());
    machines.disks[0].CutPower();
  }
  Replica leader = machines.Open(&machines.disks[0], "a");
  CHECK(EndOf(leader, "t") == 1);
}

TEST_CASE("a standby restarted without its leader keeps the newest topic configuration",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  REQUIRE(leader.log().OpenTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  REQUIRE(leader.log().AlterTopic("t", {.cleanup_policy = CleanupPolicy::kDelete}).ok());
  machines.Run(leader, absl::Seconds(2));
  machines.network.Isolate("a");
  standby = Replica();
  standby = machines.Open(&machines.disks[1], "b", "a");
  machines.Run(standby, absl::Seconds(5));
  CHECK(standby.log().DescribeTopic("t")->options.cleanup_policy == CleanupPolicy::kDelete);
}

// A coordinator whose record a test can erase or roll back.
struct LossyCoordinator final : Coordinator {
  absl::StatusOr<Entry> Read() override {
    if (is_away) return absl::UnavailableError("away");
    return entry;
  }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    if (is_away) return absl::UnavailableError("away");
    if (version != entry.version) return absl::AbortedError("another version");
    entry = {std::string(value), version + 1};
    return entry.version;
  }
  Entry entry;
  bool is_away = false;
};

TEST_CASE("the leader keeps working if the coordinator loses or rolls back the stored leader key",
          "[replication]") {
  Machines machines;
  LossyCoordinator coordinator;
  const auto open = [&](int machine, const std::string& name) {
    ReplicaOptions options = machines.network.Node(name);
    options.coordinator = &coordinator;
    return *Replica::Open(machines.LogOn(&machines.disks[machine]), options);
  };
  Replica leader = open(0, "a");
  Replica second = open(1, "b");
  AppendTo(leader, 1, "before");
  machines.Run(leader, absl::Seconds(20));
  const Coordinator::Entry old = coordinator.entry;
  machines.Run(leader, absl::Seconds(20));
  if (GENERATE(false, true)) {
    const bool nobody_leads = GENERATE(false, true);
    coordinator.is_away = true;
    if (nobody_leads) machines.network.Isolate("b");
    machines.Run(leader, absl::Minutes(1));
    CHECK(leader.leader().empty() == nobody_leads);
    machines.network.Heal();
    coordinator.is_away = false;
  }
  coordinator.entry = GENERATE(false, true) ? old : Coordinator::Entry();
  machines.Run(leader, absl::Seconds(20));
  REQUIRE(leader.AwaitLeadership(absl::Minutes(1)).ok());
  AppendTo(leader, 1, "after");
  machines.Run(leader, absl::Seconds(5));
  CHECK(EndOf(second, "t") == 2);
  leader = Replica();
  REQUIRE(second.AwaitLeadership(absl::Minutes(1)).ok());
  AppendTo(second, 1, "of the second");
}

TEST_CASE("a replica is not overwritten by a new leader that lacks its committed entries",
          "[replication]") {
  Machines machines;
  LossyCoordinator coordinator;
  const auto open = [&](int machine, const std::string& name) {
    ReplicaOptions options = machines.network.Node(name);
    options.coordinator = &coordinator;
    return *Replica::Open(machines.LogOn(&machines.disks[machine]), options);
  };
  Replica first = open(0, "a");
  Replica second = open(1, "b");
  AppendTo(first, 1, "both");
  machines.Run(first, absl::Seconds(20));
  second = Replica();
  AppendTo(first, 2, "alone");
  first = Replica();
  coordinator.entry = {};
  second = open(1, "b");
  CHECK_THAT(second.AwaitLeadership(absl::Minutes(1)).ToString(),
             Catch::Contains("replica a may have more records"));
  REQUIRE(second.ForceLeadership().ok());
  REQUIRE(second.AwaitLeadership(absl::Seconds(1)).ok());
  AppendTo(second, 1, "new");
  first = open(0, "a");
  CHECK(ReasonOf(first.AwaitLeadership(absl::Seconds(5))) == ErrorReason::kWrongLog);
  CHECK(LastIn(first) == "alone");
}

TEST_CASE("if the coordinator loses its data, only the most complete replica can be forced",
          "[replication]") {
  Machines machines;
  LossyCoordinator coordinator;
  const auto open = [&](int machine, const std::string& name) {
    ReplicaOptions options = machines.network.Node(name);
    options.coordinator = &coordinator;
    return *Replica::Open(machines.LogOn(&machines.disks[machine]), options);
  };
  Replica leader = open(0, "a");
  Replica second = open(1, "b");
  Replica third = open(2, "c");
  AppendTo(leader, 1, "all three");
  machines.Run(leader, absl::Seconds(20));
  third = Replica();
  machines.Run(leader, absl::Seconds(1));
  AppendTo(leader, 20, "without the third");
  machines.Run(leader, absl::Seconds(5));
  coordinator.is_away = true;
  leader = Replica();
  machines.Run(second, absl::Milliseconds(GENERATE(0, 500, 1500, 2500)));
  third = open(2, "c");
  machines.Run(second, absl::Seconds(3));
  coordinator.is_away = false;
  coordinator.entry = {};
  CHECK(absl::IsDeadlineExceeded(second.AwaitLeadership(absl::Minutes(1))));
  CHECK_THAT(third.ForceLeadership().ToString(), Catch::Contains("replica b is the most complete"));
  REQUIRE(second.ForceLeadership().ok());
  machines.Run(second, absl::Seconds(30));
  CHECK(EndOf(third, "t") == 21);
}

// One replica's link to a coordinator.
struct CoordinatorLink final : Coordinator {
  explicit CoordinatorLink(Coordinator* its_inner) : inner(its_inner) {}
  absl::StatusOr<Entry> Read() override {
    return is_cut ? absl::UnavailableError("cut") : inner->Read();
  }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    return is_cut ? absl::UnavailableError("cut") : inner->CompareAndSet(version, value);
  }
  Coordinator* const inner;
  bool is_cut = false;
};

TEST_CASE("a deposed leader that finds the record lost does not overwrite its successor",
          "[replication]") {
  Machines machines;
  LossyCoordinator coordinator;
  CoordinatorLink links[] = {CoordinatorLink(&coordinator), CoordinatorLink(&coordinator)};
  const auto open = [&](int machine, const std::string& name) {
    ReplicaOptions options = machines.network.Node(name);
    options.coordinator = &links[machine];
    return *Replica::Open(machines.LogOn(&machines.disks[machine]), options);
  };
  Replica first = open(0, "a");
  Replica second = open(1, "b");
  AppendTo(first, 1, "both");
  machines.Run(first, absl::Seconds(20));
  links[0].is_cut = true;
  REQUIRE(second.AwaitLeadership(absl::Minutes(1)).ok());
  AppendTo(second, 1, "of the second");
  second = Replica();
  coordinator.entry = {};
  links[0].is_cut = false;
  machines.Run(first, absl::Seconds(40));
  REQUIRE_FALSE(first.log().CheckWritable().ok());
  SECTION("the successor returns") {
    second = open(1, "b");
    REQUIRE(second.AwaitLeadership(absl::Minutes(1)).ok());
    machines.Run(first, absl::Seconds(5));
    CHECK(LastIn(first) == "of the second");
  }
  SECTION("it is forced to lead") {
    REQUIRE(first.ForceLeadership().ok());
    REQUIRE(first.AwaitLeadership(absl::Seconds(1)).ok());
    AppendTo(first, 2, "of the first");
    second = open(1, "b");
    CHECK(ReasonOf(second.AwaitLeadership(absl::Seconds(5))) == ErrorReason::kWrongLog);
    CHECK(LastIn(second) == "of the second");
  }
}

TEST_CASE("a replica leads again if the coordinator is restored to a much older epoch",
          "[replication]") {
  Machines machines;
  LossyCoordinator coordinator;
  ReplicaOptions options = machines.network.Node("a");
  options.coordinator = &coordinator;
  Coordinator::Entry backup;
  for (int start = 0; start < 3; ++start) {
    coordinator.entry = start == 2 ? backup : Coordinator::Entry();
    Replica replica = *Replica::Open(machines.LogOn(&machines.disks[0]), options);
    REQUIRE(replica.AwaitLeadership(absl::Minutes(1)).ok());
    AppendTo(replica, 1, "kept");
    if (start == 0) backup = coordinator.entry;
  }
}

struct Pair {
  Pair() {
    first = Open(0);
    second = Open(1);
    AppendTo(first, 1, "both");
    machines.Run(first, absl::Seconds(20));
  }
  Replica Open(int machine) {
    return *Replica::Open(machines.LogOn(&machines.disks[machine]),
                          machines.network.Node(machine == 0 ? "a" : "b"));
  }
  Machines machines;
  Replica first;
  Replica second;
};

TEST_CASE("a failover takes only slightly longer than the leader's lease", "[replication]") {
  Pair pair;
  pair.machines.network.Isolate("a");
  CHECK(pair.second.AwaitLeadership(absl::Seconds(15)).ok());
}

TEST_CASE("a rolling restart of replicas does not wait for the lease to expire", "[replication]") {
  Pair pair;
  pair.second = Replica();
  pair.second = pair.Open(1);
  pair.machines.Run(pair.first, absl::Seconds(1));
  pair.first = Replica();
  CHECK(pair.second.AwaitLeadership(absl::Seconds(3)).ok());
  pair.first = pair.Open(0);
  pair.machines.Run(pair.second, absl::Seconds(1));
  AppendTo(pair.second, 1, "goes on");
  CHECK(EndOf(pair.first, "t") == 2);
}

}  // namespace
}  // namespace eventlog::test
