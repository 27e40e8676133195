// Tests that the former consumer of a group cannot write. [promise:shared-fence]
#include <future>
#include <string>

#include "core/multiprocess/blocked_commits.h"
#include "core/multiprocess/processes.h"
#include "group/fences.h"

namespace eventlog::test {
namespace {

const ConsumerOptions kSubscribed = {.group = "g", .topics = {"in"}};
const ConsumerOptions kAssigned = {.group = "g", .assignment = {{"in", 0}}};
const ConsumerOptions kUniform = {.group = "g", .topics = {"in"}, .assignor = Assignor::kUniform};

// The write of the exactly-once loop, for the next records.
WriteBatch PollIntoBatch(Log& log, Consumer& consumer) {
  ConsumerRecords records;
  REQUIRE(Eventually([&] {
    Must(consumer.Poll(absl::ZeroDuration(), &records));
    return !records.empty();
  }));
  WriteBatch batch;
  const Topic out = Must(log.OpenTopic("out"));
  for (const RecordView& record : records) batch.Append(out, record);
  batch.CommitOffsets(consumer.GroupMetadata(), records.NextOffsets());
  return batch;
}

void Put(Log& log, const std::string& value) {
  Must(Must(log.OpenTopic("in")).Append({.value = value}));
}

TEST_CASE("a closed consumer can write only until another joins its group", "[shared]") {
  TwoProcesses two;
  Put(two.log, "a");
  Consumer first = Must(two.log.NewConsumer(kSubscribed));
  const WriteBatch batch = PollIntoBatch(two.log, first);
  two.ChangeOwner();
  Must(first.Close());
  Must(two.log.Write(batch));
  const Assignor assignor = GENERATE(Assignor::kExclusive, Assignor::kUniform);
  Must(Must(two.other.NewConsumer({.group = "g", .topics = {"in"}, .assignor = assignor})).Close());

  const absl::Status rejected = two.log.Write(batch);
  CheckError(rejected, ErrorReason::kGroupActive, "another consumer has joined group g");
  CHECK(FailedIndex(rejected) == 1);
  WriteBatch without_offsets;
  without_offsets.Append(Must(two.log.OpenTopic("out")), {.value = "late"});
  without_offsets.ExpectMembership(first.GroupMetadata());
  CheckError(two.log.Write(without_offsets), ErrorReason::kGroupActive);
  CHECK(ReadTopic(&two.log, "out") == Values{"a"});
}

TEST_CASE("ExpectMembership rejects the write of a member that has left its group", "[shared]") {
  TwoProcesses two;
  Put(two.log, "a");
  Consumer member = Must(two.log.NewConsumer(kUniform));
  two.ChangeOwner();
  WriteBatch batch;
  batch.Append(Must(two.log.OpenTopic("out")), {.value = "v"});
  Must(two.log.Write(batch.ExpectMembership(member.GroupMetadata())));
  Must(member.Close());
  CheckError(two.log.Write(batch), ErrorReason::kGroupActive, "no longer a member of group g");
}

TEST_CASE("a write that waits in the owner is rejected once another consumer has the group",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log other = place.Open();
  Put(owner, "a");
  Must(owner.OpenTopic("out"));
  WriteBatch blocker;
  blocker.Append(Must(other.OpenTopic("slow")), {.value = "v"});
  Log guest = place.Open();
  Consumer first = Must(guest.NewConsumer(kSubscribed));
  const WriteBatch batch = PollIntoBatch(guest, first);
  std::future<absl::Status> blocked_write;
  std::future<absl::Status> queued_write;
  Consumer second;
  {
    const BlockedCommits blocked(owner, "slow");
    blocked_write = std::async([&] { return other.Write(blocker); });
    CHECK(blocked_write.wait_for(std::chrono::milliseconds(100)) == std::future_status::timeout);
    queued_write = std::async([&] { return guest.Write(batch); });
    Must(first.Close());
    second = Must(owner.NewConsumer(kSubscribed));
    Must(owner.Write(PollIntoBatch(owner, second)));
  }
  Must(blocked_write.get());
  CheckError(queued_write.get(), ErrorReason::kGroupActive);
  CHECK(ReadTopic(&owner, "out") == Values{"a"});
}

TEST_CASE("no consumer joins a group while a write of the previous one is in progress",
          "[shared]") {
  internal::Fences fences;
  Must(fences.Begin("g", 7));
  auto write = Must(fences.Admit({"g", 7}));
  fences.End("g");
  CheckError(fences.Begin("g", 8), ErrorReason::kGroupActive, "still in progress");
  write.reset();
  Must(fences.Begin("g", 8));
  CheckError(fences.Admit({"g", 7}).status(), ErrorReason::kGroupActive);
}

TEST_CASE("a consumer that missed a failover rejoins at the committed offset", "[shared]") {
  LateGuest two;
  const ConsumerOptions options = GENERATE(kSubscribed, kAssigned);
  Put(two.guest, "a");
  Consumer consumer = Must(two.guest.NewConsumer(options));
  const WriteBatch stale = PollIntoBatch(two.guest, consumer);
  const bool was_replaced = GENERATE(false, true);
  two.MissFailover([&](Log& log) {
    if (!was_replaced) return;
    Consumer other = Must(log.NewConsumer(options));
    Must(log.Write(PollIntoBatch(log, other)));
  });
  CheckError(two.guest.Write(stale), ErrorReason::kGroupActive, "lost group g");
  CheckError(consumer.CheckMembership(), ErrorReason::kGroupActive, "missed an owner failover");
  ConsumerRecords records;
  Must(consumer.Poll(absl::ZeroDuration(), &records));
  CHECK(records.empty());
  CHECK(records.revoked().size() == 1);
  CheckError(consumer.Commit(), ErrorReason::kGroupActive);

  Put(two.guest, "b");
  do {
    Must(two.guest.Write(PollIntoBatch(two.guest, consumer)));
  } while (Must(consumer.Lag()) > 0);
  Must(consumer.CheckMembership());
  CheckError(two.guest.Write(stale), ErrorReason::kGroupActive);
  CheckError(two.owner.NewConsumer(options).status(), ErrorReason::kGroupActive);
  CHECK(ReadTopic(&two.guest, "out") == Values{"a", "b"});
}

TEST_CASE("a member that missed a failover does not regain its partitions in the next one",
          "[shared]") {
  LateGuest two;
  Put(two.guest, "a");
  Consumer member = Must(two.guest.NewConsumer(kUniform));
  const WriteBatch stale = PollIntoBatch(two.guest, member);
  two.MissFailover([](Log& log) {
    Consumer other = Must(log.NewConsumer(kUniform));
    Must(log.Write(PollIntoBatch(log, other)));
  });
  CheckError(two.guest.Write(stale), ErrorReason::kGroupActive);
  Must(two.owner.Close());
  two.owner = two.place.Open();
  Put(two.guest, "b");
  CheckError(two.guest.Write(stale), ErrorReason::kGroupActive);
  Must(two.guest.Write(PollIntoBatch(two.guest, member)));
  CheckError(two.guest.Write(stale), ErrorReason::kGroupActive);
  CHECK(ReadTopic(&two.guest, "out") == Values{"a", "b"});
}

TEST_CASE("an offset in a deleted topic is not committed to its successor", "[shared]") {
  TwoProcesses two;
  Put(two.log, "old");
  Consumer consumer = Must(two.log.NewConsumer(GENERATE(kSubscribed, kAssigned)));
  const WriteBatch batch = PollIntoBatch(two.log, consumer);
  two.ChangeOwner();
  Must(two.other.DeleteTopic("in"));
  CheckError(two.log.Write(batch), ErrorReason::kUnknownTopic);
  Put(two.other, "new");
  CheckError(two.log.Write(batch), ErrorReason::kUnknownTopic);
  const TopicPartitionOffset offset = {"in", 0, 1};
  CheckError(consumer.Commit({&offset, 1}), ErrorReason::kUnknownTopic);
  CHECK(Must(two.other.CommittedOffsets("g")).empty());
}

TEST_CASE("a consumer that was replaced during a failover stops until Rejoin succeeds",
          "[shared]") {
  LateGuest two;
  Put(two.guest, "a");
  Consumer consumer = Must(two.guest.NewConsumer(kSubscribed));
  two.MissFailover();
  Consumer standby = two.TakeOver(kSubscribed);
  ConsumerRecords records;
  Must(consumer.Poll(absl::ZeroDuration(), &records));  // reports the revoked partition
  CheckError(consumer.Poll(kLong, &records), ErrorReason::kGroupActive, "has taken group g");
  CheckError(consumer.Rejoin(), ErrorReason::kGroupActive, "has taken group g");
  Must(standby.Close());
  CheckError(consumer.Poll(kLong, &records), ErrorReason::kGroupActive, "has taken group g");
  Must(consumer.Rejoin());
  Must(consumer.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"a"});
}

TEST_CASE("a consumer does not rejoin by itself at a position that Seek has set", "[shared]") {
  LateGuest two;
  Put(two.guest, "a");
  Put(two.guest, "b");
  Consumer consumer = Must(two.guest.NewConsumer(kAssigned));
  Must(consumer.Seek(OffsetSpec::At(1)));
  two.MissFailover();
  ConsumerRecords records;
  CheckError(consumer.Poll(kLong, &records), ErrorReason::kGroupActive, "call Rejoin and Seek");
  Must(consumer.Rejoin());
  Must(consumer.Seek(OffsetSpec::At(1)));
  Must(consumer.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"b"});
}

TEST_CASE("a consumer that started at the end skips nothing when it rejoins without a commit",
          "[shared]") {
  LateGuest two;
  Put(two.guest, "old");
  Consumer consumer = Must(two.guest.NewConsumer({.group = "g",
                                                  .topics = {"in"},
                                                  .auto_offset_reset = AutoOffsetReset::kLatest,
                                                  .auto_commit_interval = absl::Milliseconds(1)}));
  two.MissFailover([](Log& log) { Put(log, "new"); });
  Must(two.guest.Write(PollIntoBatch(two.guest, consumer)));
  CHECK(ReadTopic(&two.guest, "out") == Values{"new"});
}

TEST_CASE("a consumer whose process becomes the owner after a missed failover rejoins",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open({}, {.for_others = absl::Milliseconds(300)});
  Put(guest, "a");
  Consumer consumer = Must(guest.NewConsumer(kAssigned));
  const WriteBatch stale = PollIntoBatch(guest, consumer);
  Must(owner.Close());
  Must(OpenLog({.directory = place.directory()}).Close());
  CheckError(guest.Write(stale), ErrorReason::kGroupActive);
  CHECK(guest.is_owner());
  Must(guest.Write(PollIntoBatch(guest, consumer)));
  CHECK(ReadTopic(&guest, "out") == Values{"a"});
}

TEST_CASE("a consumer of a shared log can store its position in another log", "[shared]") {
  const SharedLogDir source_place;
  const SharedLogDir target_place;
  Log source = source_place.Open();
  Log target = target_place.Open();
  Put(source, "a");
  Consumer consumer = Must(source.NewConsumer(kSubscribed));
  Must(target.Write(PollIntoBatch(target, consumer)));
  CHECK(Must(target.CommittedOffsets("g")).at(0).offset == 1);
}

}  // namespace
}  // namespace eventlog::test
