// Tests consumer groups and work queues whose members are in different processes.
#include <string>
#include <vector>

#include "client/handle_access.h"
#include "core/multiprocess/processes.h"
#include "engine/engine.h"
#include "engine/offsets/group_offsets.h"
#include "engine/offsets/offset_records.h"
#include "engine/topics/topic_state.h"

namespace eventlog::test {
namespace {

const ConsumerOptions kMember = {.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform};
const ShareConsumerOptions kWorker = {.group = "w",
                                      .topics = {"t"},
                                      .retry_backoff = absl::Milliseconds(1),
                                      .dead_letter_topic = "dead"};

// Polls the members until each has this many partitions. No poll may return records.
void Balance(const std::vector<Consumer*>& members, std::size_t partitions) {
  ConsumerRecords records;
  REQUIRE(Eventually([&] {
    bool is_balanced = true;
    for (Consumer* const member : members) {
      Must(member->Poll(absl::ZeroDuration(), &records));
      CHECK(records.empty());
      is_balanced = is_balanced && member->Assignment().size() == partitions;
    }
    return is_balanced;
  }));
}

TEST_CASE("an exclusive group admits one consumer across all processes and keeps its offsets",
          "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t"));
  for (const char* const value : {"a", "b", "c"}) Must(topic.Append({.value = value}));
  const ConsumerOptions options = {.group = "g", .topics = {"t"}, .max_poll_records = 1};
  Consumer first = Must(two.log.NewConsumer(options));
  ConsumerRecords records;
  Must(first.Poll(kLong, &records));
  two.ChangeOwner();
  CheckError(two.other.NewConsumer(options).status(), ErrorReason::kGroupActive);
  CheckError(two.other.DeleteGroup("g"), ErrorReason::kGroupActive);
  Must(first.Commit());
  CHECK(Must(first.Committed()).at(0).offset == 1);
  CHECK(Must(first.Lag()) == 2);
  const auto group = [&] { return Must(two.other.DescribeGroup("g")); };
  CHECK(Eventually([&] { return group().members.at(0).partitions == first.Assignment(); }));
  CHECK(group().partitions.at(0).lag == 2);
  Must(first.Close());

  Consumer second = Must(two.other.NewConsumer(options));
  Must(second.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"b"});
  Must(second.Close());
  Must(two.log.AlterOffsets("g", {{"t", 0, 3}}));
  CHECK(Must(two.other.CommittedOffsets("g")).at(0).offset == 3);
  Must(two.log.DeleteGroup("g"));
  CHECK(Must(two.other.ListGroups()).empty());
  CheckError(two.log.DescribeGroup("g").status(), ErrorReason::kUnknownGroup);
}

TEST_CASE("group members in two processes share partitions and resume at each other's commits",
          "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t", {.partitions = 4}));
  Consumer ours = Must(two.log.NewConsumer(kMember));
  Balance({&ours}, 4);
  two.ChangeOwner();
  Consumer theirs = Must(two.other.NewConsumer(kMember));
  Balance({&ours, &theirs}, 2);
  CHECK(ours.Assignment() != theirs.Assignment());
  CHECK(Must(two.log.DescribeGroup("g")).members.size() == 2);

  const int32_t partition = theirs.Assignment().front().partition;
  CheckError(ours.Commit({{"t", partition, 0}}), ErrorReason::kGroupActive);
  Must(topic.Append({.value = "read by them", .partition = partition}));
  ConsumerRecords records;
  Must(theirs.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"read by them"});
  Must(theirs.Commit());
  Must(theirs.Close());
  Balance({&ours}, 4);
  Must(topic.Append({.value = "read by us", .partition = partition}));
  Must(ours.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"read by us"});
  Must(two.other.AlterTopic("t", {.partitions = 5}));
  Balance({&ours}, 5);
}

TEST_CASE("a pattern subscription picks up topics that another process creates", "[shared]") {
  TwoProcesses two;
  Must(two.log.OpenTopic("orders-0"));
  Consumer consumer = Must(two.log.NewConsumer({.group = "g", .topics = {"orders-*"}}));
  two.ChangeOwner();
  Must(Must(two.other.OpenTopic("orders-1")).Append({.value = "new"}));
  ConsumerRecords records;
  Must(consumer.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"new"});
}

TEST_CASE("consumers keep their partitions and jobs across an owner failover", "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  Log successor = place.Open();
  Log guest = place.Open({}, {.for_others = absl::Hours(1)});
  const Topic topic = Must(guest.OpenTopic("t", {.partitions = 4}));
  Consumer of_successor = Must(successor.NewConsumer(kMember));
  Consumer of_guest = Must(guest.NewConsumer(kMember));
  Balance({&of_successor, &of_guest}, 2);
  const std::vector<TopicPartition> before = of_guest.Assignment();
  Must(topic.Append({.value = "held", .partition = before[0].partition}));
  ConsumerRecords records;
  Must(of_guest.Poll(kLong, &records));
  ShareConsumer worker = Must(guest.NewShareConsumer(kWorker));
  ShareConsumer idle = Must(successor.NewShareConsumer(kWorker));
  ConsumerRecords job;
  Must(worker.Poll(kLong, &job));
  REQUIRE(job.size() == 1);

  owner.Kill();
  Must(of_guest.Commit());
  REQUIRE(successor.is_owner());
  Must(idle.Poll(absl::Milliseconds(50), &records));
  CHECK(records.empty());
  Must(worker.Accept(job[0]));
  Balance({&of_successor, &of_guest}, 2);
  CHECK(of_guest.Assignment() == before);
}

TEST_CASE("members keep their partitions when two owners close in quick succession", "[shared]") {
  const SharedLogDir place;
  for (int microseconds = 0; microseconds < 3000; microseconds += 100) {
    Log first = place.Open();
    Log second = place.Open();
    Log guest = place.Open({}, {.for_others = absl::Milliseconds(20)});
    Must(guest.OpenTopic("t", {.partitions = 2}));
    Consumer member = Must(guest.NewConsumer(kMember));
    Balance({&member}, 2);
    Must(first.Close());
    absl::SleepFor(absl::Microseconds(microseconds));
    Must(second.Close());
    Must(member.Commit({{"t", 0, 0}, {"t", 1, 0}}));
    ConsumerRecords records;
    Must(member.Poll(absl::ZeroDuration(), &records));
    REQUIRE(records.revoked().empty());
  }
}

TEST_CASE("the partitions and jobs of a killed process are released immediately", "[shared]") {
  const SharedLogDir place;
  ChildWithLog child(place.options(), [](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer member, log->NewConsumer(kMember));
    EVENTLOG_ASSIGN_OR_RETURN(ShareConsumer worker, log->NewShareConsumer(kWorker));
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(member.Poll(kLong, &records));
    EVENTLOG_RETURN_IF_ERROR(worker.Poll(kLong, &records));
    return idle();
  });
  Log log = place.Open();
  Must(Must(log.OpenTopic("t")).Append({.value = "unfinished"}));
  child.Begin();
  Consumer member = Must(log.NewConsumer(kMember));
  ShareConsumer worker = Must(log.NewShareConsumer(kWorker));
  ConsumerRecords records;
  Must(member.Poll(absl::Milliseconds(20), &records));
  CHECK(records.empty());
  Must(worker.Poll(absl::Milliseconds(20), &records));
  CHECK(records.empty());
  child.Kill();
  Must(member.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"unfinished"});
  Must(worker.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"unfinished"});
}

TEST_CASE("workers in two processes accept, release, reject and drop jobs", "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t"));
  ShareConsumer ours = Must(two.log.NewShareConsumer(kWorker));
  Must(topic.Append({.key = "k", .value = "first", .headers = {{"h", "v"}}}));
  ConsumerRecords job;
  Must(ours.Poll(kLong, &job));
  REQUIRE(ValuesOf(job) == Values{"first"});
  CHECK((job[0].topic() == "t" && job[0].key() == "k" && job[0].headers().Last("h") == "v"));
  two.ChangeOwner();
  ShareConsumer theirs = Must(two.other.NewShareConsumer(kWorker));
  ConsumerRecords their_job;
  Must(theirs.Poll(absl::Milliseconds(20), &their_job));
  CHECK(their_job.empty());

  Must(ours.Release(job[0]));
  CheckError(ours.Accept(job[0]), ErrorReason::kNotHeld);
  Must(theirs.Poll(kLong, &their_job));
  REQUIRE(ValuesOf(their_job) == Values{"first"});
  their_job.Clear();
  Must(ours.Poll(kLong, &job));
  REQUIRE(ValuesOf(job) == Values{"first"});
  Must(ours.Reject(job[0], "no good"));
  CHECK(ReadTopic(&two.other, "dead") == Values{"first"});

  Must(topic.Append({.value = "second"}));
  Must(ours.Poll(kLong, &job));
  REQUIRE(ValuesOf(job) == Values{"second"});
  Must(ours.Accept(job[0]));
  CHECK(Must(two.other.CommittedOffsets("w")).at(0).offset == 2);
  CheckError(two.log.NewConsumer({.group = "w", .topics = {"t"}}).status(),
             ErrorReason::kInconsistentGroupProtocol);
}

TEST_CASE("DescribeGroup in a guest includes every commit that CommittedOffsets has returned",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  const Log guest = place.Open();
  Must(owner.OpenTopic("t"));
  Must(owner.AlterOffsets("g", {{"t", 0, 0}}));
  // The owner's thread has written the next commit, and is suspended before it applies it.
  const auto& engine = internal::HandleAccess::State(owner);
  internal::OffsetRecords commit;
  Must(commit.Add({"g", {{"t", 0, 7}}}, /*now_ms=*/0, engine->options()));
  std::vector parts = {commit.PartFor(Must(engine->groups()->OpenTopic())->partition(0))};
  Must(engine->appender().WriteParts(&parts, engine->log_time().Now(), /*sync=*/true));
  REQUIRE(Must(guest.CommittedOffsets("g")).at(0).offset == 7);
  CHECK(Must(guest.DescribeGroup("g")).partitions.at(0).committed.offset == 7);
}

}  // namespace
}  // namespace eventlog::test
