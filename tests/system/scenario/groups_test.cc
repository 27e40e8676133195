// Tests of consumer groups whose members share partitions.
#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

Consumer Join(Log* log, const std::string& group = "g") {
  return Must(log->NewConsumer({.group = group, .topics = {"t"}, .assignor = Assignor::kUniform}));
}

Topic MakeTopic(Log* log, int32_t partitions, int records) {
  const Topic topic = *log->OpenTopic("t", {.partitions = partitions});
  for (int i = 0; i < records; ++i) {
    REQUIRE(topic.Append({.value = std::to_string(i), .partition = i % partitions}).ok());
  }
  return topic;
}

absl::Status Poll(Consumer* consumer, ConsumerRecords* records) {
  return consumer->Poll(absl::ZeroDuration(), records);
}

TEST_CASE("group members with the uniform assignor share the partitions", "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeTopic(&log, 4, 4);
  Consumer first = Join(&log);
  CHECK(first.Assignment().size() == 4);
  ConsumerRecords records;
  REQUIRE(Poll(&first, &records).ok());
  CHECK(records.size() == 4);

  Consumer second = Join(&log);
  ConsumerRecords others;
  REQUIRE(Poll(&second, &others).ok());
  CHECK(others.empty());
  CHECK(second.Assignment().empty());

  // The first consumer is notified of the revoked partitions, and can still commit them.
  REQUIRE(Poll(&first, &records).ok());
  CHECK(records.empty());
  const std::vector<TopicPartition> revoked(records.revoked().begin(), records.revoked().end());
  REQUIRE(revoked.size() == 2);
  CHECK(first.Assignment().size() == 4);
  CHECK(first.Commit().ok());
  REQUIRE(Poll(&first, &records).ok());
  CHECK(records.revoked().empty());
  CHECK(first.Assignment().size() == 2);
  const std::vector<TopicPartitionOffset> late = {{revoked[0].topic, revoked[0].partition, 1}};
  CHECK(ReasonOf(first.Commit(late)) == ErrorReason::kGroupActive);
  const WriteBatch batch = std::move(WriteBatch().CommitOffsets(first.GroupMetadata(), late));
  CHECK(ReasonOf(log.Write(batch)) == ErrorReason::kGroupActive);

  REQUIRE(Poll(&second, &others).ok());
  CHECK(second.Assignment() == revoked);
  CHECK(others.empty());  // the first consumer committed these records
  REQUIRE(first.Close().ok());
  REQUIRE(Poll(&second, &others).ok());
  CHECK(second.Assignment().size() == 4);
}

TEST_CASE("a group cannot have both an exclusive consumer and consumers with the uniform assignor",
          "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeTopic(&log, 2, 0);
  const auto exclusive = [&] { return log.NewConsumer({.group = "g", .topics = {"t"}}).status(); };
  {
    const Consumer sharing = Join(&log);
    CHECK(ReasonOf(exclusive()) == ErrorReason::kGroupActive);
    CHECK(std::string(exclusive().message()).find("kUniform") != std::string::npos);
    CHECK(ReasonOf(log.DeleteGroup("g")) == ErrorReason::kGroupActive);
  }
  CHECK(exclusive().ok());
  const auto alone = log.NewConsumer({.group = "g", .topics = {"t"}});
  CHECK(ReasonOf(log.NewConsumer({.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform})
                     .status()) == ErrorReason::kGroupActive);
  CHECK(ReasonOf(log.NewConsumer({.topics = {"t"}, .assignor = Assignor::kUniform}).status()) ==
        ErrorReason::kInvalidOption);
}

TEST_CASE("added partitions are assigned to the members with the fewest partitions",
          "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = MakeTopic(&log, 1, 0);
  Consumer first = Join(&log);
  Consumer second = Join(&log);
  REQUIRE(log.AlterTopic("t", {.partitions = 2}).ok());
  REQUIRE(topic.Append({.value = "new", .partition = 1}).ok());
  ConsumerRecords records;
  REQUIRE(Poll(&first, &records).ok());
  CHECK(records.empty());
  REQUIRE(Poll(&second, &records).ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].value() == "new");
}

TEST_CASE("after a topic is recreated, old group members get kUnknownTopic and new ones read it",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeTopic(&log, 1, 0);
  Consumer first = Join(&log);
  Consumer second = Join(&log);  // has no partition
  REQUIRE(log.DeleteTopic("t").ok());
  MakeTopic(&log, 4, 4);
  ConsumerRecords records;
  CHECK(ReasonOf(Poll(&first, &records)) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(Poll(&second, &records)) == ErrorReason::kUnknownTopic);
  REQUIRE(first.Close().ok());
  REQUIRE(second.Close().ok());
  Consumer third = Join(&log);
  REQUIRE(Poll(&third, &records).ok());
  CHECK(records.size() == 4);
}

std::vector<std::string> ValuesOf(const ConsumerRecords& records) {
  std::vector<std::string> values;
  for (const RecordView& record : records) values.emplace_back(record.value());
  std::sort(values.begin(), values.end());
  return values;
}

TEST_CASE("a pattern subscription tracks the topics that match it",
          "[scenario][promise:added-partitions][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  // Without a group, in an exclusive group, and in a shared group.
  const auto [group, assignor] = GENERATE(table<std::string, Assignor>(
      {{"", Assignor::kExclusive}, {"g", Assignor::kExclusive}, {"g", Assignor::kUniform}}));
  Consumer consumer = *log.NewConsumer({.group = group,
                                        .topics = {"shop.*"},
                                        .auto_offset_reset = AutoOffsetReset::kLatest,
                                        .assignor = assignor});
  ConsumerRecords records;
  REQUIRE(Poll(&consumer, &records).ok());
  CHECK(records.caught_up());
  REQUIRE(log.OpenTopic("other")->Append({.value = "other"}).ok());
  absl::Status appended;
  std::thread shop([&] {
    const Topic orders = *log.OpenTopic("shop.orders");
    appended = orders.Append({.value = "1"}).status();
  });
  const absl::Status polled = consumer.Poll(absl::Seconds(60), &records);
  shop.join();
  REQUIRE(appended.ok());
  REQUIRE(polled.ok());
  while (records.empty()) REQUIRE(consumer.Poll(absl::Seconds(60), &records).ok());
  CHECK(ValuesOf(records) == std::vector<std::string>{"1"});

  REQUIRE(log.DeleteTopic("shop.orders").ok());
  REQUIRE(log.OpenTopic("shop.mails")->Append({.value = "2"}).ok());
  REQUIRE(Poll(&consumer, &records).ok());
  CHECK(ValuesOf(records) == std::vector<std::string>{"2"});
  CHECK(consumer.Assignment() == std::vector<TopicPartition>{{"shop.mails", 0}});
  REQUIRE(log.OpenTopic("shop.orders", {.partitions = 2})->Append({.value = "3"}).ok());
  REQUIRE(Poll(&consumer, &records).ok());
  CHECK(ValuesOf(records) == std::vector<std::string>{"3"});
  CHECK(consumer.Assignment().size() == 3);
}

TEST_CASE("with the until option, a pattern subscription reads only topics that already exist",
          "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  ConsumerRecords records;
  const ConsumerOptions options = {.topics = {"shop.*"}, .until = OffsetSpec::Latest()};
  REQUIRE(log.NewConsumer(options)->Poll(absl::InfiniteDuration(), &records).ok());
  CHECK(records.caught_up());
  REQUIRE(log.OpenTopic("shop.orders")->Append({.value = "1"}).ok());
  Consumer consumer = *log.NewConsumer(options);
  REQUIRE(log.OpenTopic("shop.mails")->Append({.value = "2"}).ok());
  REQUIRE(consumer.Poll(absl::InfiniteDuration(), &records).ok());
  CHECK(ValuesOf(records) == std::vector<std::string>{"1"});
  CHECK(records.caught_up());
}

TEST_CASE("members with different subscriptions share only their common topics",
          "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  for (const char* const name : {"a", "b"}) REQUIRE(log.OpenTopic(name, {.partitions = 4}).ok());
  const auto join = [&log](std::vector<std::string> topics) {
    return *log.NewConsumer(
        {.group = "g", .topics = std::move(topics), .assignor = Assignor::kUniform});
  };
  Consumer all = join({"*"});
  Consumer some = join({"a"});
  ConsumerRecords records;
  for (int round = 0; round < 3; ++round) {
    REQUIRE(Poll(&all, &records).ok());
    REQUIRE(Poll(&some, &records).ok());
  }
  const std::vector<TopicPartition> assigned = some.Assignment();
  CHECK(assigned.size() == 4);
  CHECK(std::all_of(assigned.begin(), assigned.end(),
                    [](const TopicPartition& partition) { return partition.topic == "a"; }));
  CHECK(all.Assignment().size() == 4);
}

TEST_CASE("a group with kLatest reset loses no records when a new member joins",
          "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = MakeTopic(&log, 2, 4);
  const auto join = [&log] {
    return *log.NewConsumer({.group = "g",
                             .topics = {"t"},
                             .auto_offset_reset = AutoOffsetReset::kLatest,
                             .assignor = Assignor::kUniform});
  };
  Consumer first = join();
  for (const int32_t partition : {0, 1}) {
    REQUIRE(topic.Append({.value = "new", .partition = partition}).ok());
  }
  Consumer second = join();
  std::size_t seen = 0;
  ConsumerRecords records;
  for (int round = 0; round < 3; ++round) {
    for (Consumer* const consumer : {&first, &second}) {
      REQUIRE(Poll(consumer, &records).ok());
      seen += records.size();
    }
  }
  CHECK(seen == 2);
}

TEST_CASE("a group with kLatest reset reads added partitions from their first record",
          "[scenario][promise:added-partitions][not-guest]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = OpenLog({.directory = "log", .file_system = &files});
  const Topic topic = MakeTopic(&log, 1, 1);
  const auto join = [&log](const std::string& group) {
    return *log.NewConsumer(
        {.group = group, .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kLatest});
  };
  REQUIRE(log.AlterOffsets("other", {{"t", 0, 0}}).ok());
  Consumer before = join("before");  // first commits after AlterTopic
  bool joined = false;
  Consumer concurrent;  // a destructor inside a call of the log would not free it
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (joined || call.name != "Rename" || call.path.find("catalog") == call.path.npos) {
      return absl::OkStatus();
    }
    joined = true;
    concurrent = join("concurrent");
    REQUIRE(concurrent.Commit().ok());
    REQUIRE(concurrent.Close().ok());
    return absl::OkStatus();
  });
  REQUIRE(log.AlterTopic("t", {.partitions = 2}).ok());
  files.Heal();
  REQUIRE(joined);
  REQUIRE(before.Commit().ok());
  REQUIRE(before.Close().ok());
  REQUIRE(topic.Append({.value = "new", .partition = 1}).ok());
  for (const char* const group : {"before", "concurrent"}) {
    Consumer back = join(group);
    ConsumerRecords records;
    REQUIRE(Poll(&back, &records).ok());
    INFO(group);
    CHECK(ValuesOf(records) == std::vector<std::string>{"new"});
  }
}

TEST_CASE("DescribeGroup reports the members and the lag", "[scenario][not-guest]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  MakeTopic(&log, 2, 6);
  CHECK(ReasonOf(log.DescribeGroup("g").status()) == ErrorReason::kUnknownGroup);
  Consumer first = Join(&log);
  Consumer second = Join(&log);
  ConsumerRecords records;
  REQUIRE(Poll(&first, &records).ok());  // one partition is revoked
  REQUIRE(first.Commit({{"t", 0, 1}, {"t", 1, 9}}).ok());
  const absl::Time polled = clock.Now();
  clock.Advance(absl::Seconds(5));

  GroupDescription group = *log.DescribeGroup("g");
  CHECK(group.name == "g");
  REQUIRE(group.members.size() == 2);
  CHECK(group.members[0].member_id == first.GroupMetadata().member_id);
  CHECK(group.members[0].partitions == first.Assignment());
  CHECK(group.members[0].last_poll == polled);
  CHECK(group.members[1].partitions.empty());
  CHECK(group.members[1].last_poll == absl::InfinitePast());
  REQUIRE(group.partitions.size() == 2);
  CHECK(group.partitions[0].committed.offset == 1);
  CHECK(group.partitions[0].lag == 2);
  CHECK(group.partitions[1].lag == 0);

  CHECK(ReasonOf(log.AlterOffsets("g", {{"t", 0, 0}})) == ErrorReason::kGroupActive);
  REQUIRE(first.Close().ok());
  REQUIRE(second.Close().ok());
  REQUIRE(log.AlterOffsets("g", {{"t", 0, 0}}).ok());
  REQUIRE(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"elsewhere", 0, 4}})).ok());
  const Consumer alone = *log.NewConsumer({.group = "g", .assignment = {{"t", 1}}});
  group = *log.DescribeGroup("g");
  REQUIRE(group.members.size() == 1);
  CHECK(group.members[0].member_id.empty());
  CHECK(group.members[0].partitions == std::vector<TopicPartition>{{"t", 1}});
  REQUIRE(group.partitions.size() == 3);
  CHECK(group.partitions[0].lag == -1);
}

TEST_CASE("a member that is blocked in Poll takes over the partitions of a member that leaves",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeTopic(&log, 1, 1);
  Consumer first = Join(&log);
  Consumer second = Join(&log);
  absl::Status left;
  std::thread leaving([&] { left = first.Close(); });
  ConsumerRecords records;
  while (records.empty()) REQUIRE(second.Poll(absl::Seconds(60), &records).ok());
  leaving.join();
  CHECK(left.ok());
  CHECK(records.size() == 1);
}

TEST_CASE("each record is processed once while members join and leave",
          "[scenario][promise:shared-group]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  constexpr int kRecords = 4000;
  MakeTopic(&log, 8, kRecords);
  std::mutex mutex;
  std::map<std::string, int> seen;
  std::atomic<int> count = 0;
  std::atomic<int> failed = 0;
  const auto work = [&](int thread) {
    while (count < kRecords) {
      auto consumer = log.NewConsumer(
          {.group = "g", .topics = {"t"}, .max_poll_records = 20, .assignor = Assignor::kUniform});
      if (!consumer.ok()) ++failed;
      ConsumerRecords records;
      for (int polls = 0; polls < 10 + thread && count < kRecords; ++polls) {
        if (!consumer->Poll(absl::Milliseconds(1), &records).ok()) ++failed;
        for (const RecordView& record : records) {
          const std::lock_guard lock(mutex);
          ++seen[std::string(record.value())];
          ++count;
        }
        if (!consumer->Commit().ok()) ++failed;
      }
    }
  };
  std::vector<std::thread> threads;
  for (int thread = 0; thread < 4; ++thread) threads.emplace_back(work, thread);
  for (std::thread& thread : threads) thread.join();
  CHECK(failed == 0);
  CHECK(seen.size() == kRecords);
  CHECK(std::all_of(seen.begin(), seen.end(), [](const auto& each) { return each.second == 1; }));
}

}  // namespace
}  // namespace eventlog::test
