// Tests of which records a consumer returns: pausing, end offsets, filters, fairness, added
// partitions, auto-commit and ListOffsets.
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

void Fill(const Topic& topic, int count, int32_t partition = 0) {
  for (int i = 0; i < count; ++i) {
    REQUIRE(topic
                .Append({.value = std::to_string(i) + std::string(90, '.'),
                         .timestamp = absl::FromUnixSeconds(1000 + i),
                         .partition = partition})
                .ok());
  }
}

using Offsets = std::vector<int64_t>;
using ByPartition = std::map<int32_t, Offsets>;

// Polls once without waiting, and returns the offsets by partition.
ByPartition PollNow(Consumer* consumer, bool* caught_up = nullptr) {
  ConsumerRecords records;
  const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
  INFO(polled);
  REQUIRE(polled.ok());
  ByPartition offsets;
  for (const auto& record : records) offsets[record.partition()].push_back(record.offset());
  if (caught_up != nullptr) *caught_up = records.caught_up();
  return offsets;
}

// Polls until the consumer has caught up. One poll returns only a part of a partition's records if
// a checkpoint ran between their appends.
ByPartition PollToTheEnd(Consumer* consumer) {
  ByPartition all;
  const bool caught_up = Eventually([&] {
    bool is_last = false;
    for (const auto& [partition, offsets] : PollNow(consumer, &is_last)) {
      all[partition].insert(all[partition].end(), offsets.begin(), offsets.end());
    }
    return is_last;
  });
  CHECK(caught_up);
  return all;
}

TEST_CASE("a Poll returns the recent records of many small batches", "[scenario][not-tiny]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  const Topic topic = *log.OpenTopic("t", {.durability = durability, .batch_bytes = 1 << 10});
  Consumer consumer = *log.NewConsumer({.topics = {"t"}});
  Fill(topic, 30);
  const std::size_t from_segment = PollNow(&consumer)[0].size();  // the rest is still in memory
  CHECK(from_segment + PollNow(&consumer)[0].size() == 30);
}

TEST_CASE("a consumer does not return removed records from a batch that it has begun",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const bool compacts = GENERATE(false, true);
  const Topic topic = *log.OpenTopic(
      "t", {.cleanup_policy = compacts ? CleanupPolicy::kCompact : CleanupPolicy::kDelete});
  REQUIRE(topic.AppendAll(std::vector<ProducerRecord>(5, {.key = "k", .value = "v"})).ok());
  Consumer consumer = *log.NewConsumer(
      {.topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kEarliest, .max_poll_records = 1});
  CHECK(PollNow(&consumer)[0] == Offsets{0});
  REQUIRE((compacts ? topic.Compact() : topic.DeleteRecords(0, 4)).ok());
  CHECK(PollToTheEnd(&consumer)[0] == Offsets{4});
}

TEST_CASE("Poll skips a paused partition and reports caught_up despite its unread records",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 3, 0);
  Fill(*topic, 2, 1);
  auto consumer = log.NewConsumer({.topics = {"t"}});
  const TopicPartition zero{"t", 0};
  REQUIRE(consumer->Pause({zero}).ok());
  REQUIRE(consumer->Pause({zero}).ok());
  CHECK(PollToTheEnd(&*consumer) == ByPartition{{1, {0, 1}}});
  CHECK(*consumer->Lag() == 3);
  REQUIRE(consumer->Seek(zero, OffsetSpec::At(1)).ok());
  CHECK(PollNow(&*consumer).empty());
  // Pause and Resume apply to all given partitions or to none.
  CHECK(ReasonOf(consumer->Pause({{"t", 1}, {"t", 2}})) == ErrorReason::kUnknownPartition);
  CHECK(ReasonOf(consumer->Resume({zero, {"u", 0}})) == ErrorReason::kUnknownPartition);
  Fill(*topic, 1, 1);
  CHECK(PollNow(&*consumer) == ByPartition{{1, {2}}});
  REQUIRE(consumer->Resume({zero, {"t", 1}}).ok());
  CHECK(PollToTheEnd(&*consumer) == ByPartition{{0, {1, 2}}});
}

TEST_CASE("a partition remains paused when Assign changes the other partitions", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 3});
  for (int32_t partition = 0; partition < 3; ++partition) Fill(*topic, 1, partition);
  auto consumer = log.NewConsumer({.assignment = {{"t", 0}, {"t", 1}}});
  REQUIRE(consumer->Pause({{"t", 1}}).ok());
  REQUIRE(consumer->Assign({{"t", 1}, {"t", 2}}).ok());
  CHECK(PollNow(&*consumer) == ByPartition{{2, {0}}});
  REQUIRE(consumer->Assign({{"t", 2}}).ok());
  REQUIRE(consumer->Assign({{"t", 1}}).ok());  // unassigning it reset its pause and position
  CHECK(PollNow(&*consumer) == ByPartition{{1, {0}}});
}

TEST_CASE("ListOffsets returns offsets with leader epochs that Seek accepts", "[scenario]") {
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  std::vector<int32_t> epochs;
  for (int round = 0; round < 2; ++round) {
    Log log = OpenLog(place.options());
    auto topic = log.OpenTopic("t", {.partitions = 2});
    Fill(*topic, 3, 0);
    auto consumer = log.NewConsumer({.topics = {"t"}, .from = OffsetSpec::Last(1)});
    const ConsumerRecords records = MustPoll(*consumer);
    REQUIRE(records.size() == 1);
    epochs.push_back(records[0].leader_epoch());
  }
  REQUIRE(epochs[0] < epochs[1]);
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  auto consumer = log.NewConsumer({.group = "g", .topics = {"t"}});
  using List = std::vector<TopicPartitionOffset>;
  const auto listed = [&](OffsetSpec spec) {
    const auto by_consumer = consumer->ListOffsets(spec);
    const auto by_topic = topic->ListOffsets(spec);
    INFO(by_consumer.status());
    REQUIRE(by_consumer.ok());
    REQUIRE(by_topic.ok());
    CHECK(*by_consumer == *by_topic);
    CHECK(consumer->Seek(*by_consumer).ok());
    CHECK(*consumer->Position({"t", 0}) == by_consumer->front().offset);
    return *by_consumer;
  };
  const TopicPartitionOffset none{"t", 1, 0, -1, ""};
  CHECK(listed(OffsetSpec::Latest()) == List{{"t", 0, 6, epochs[1], ""}, none});
  CHECK(listed(OffsetSpec::Last(2)) == List{{"t", 0, 4, epochs[1], ""}, none});
  CHECK(listed(OffsetSpec::Last(3)) == List{{"t", 0, 3, epochs[0], ""}, none});
  CHECK(listed(OffsetSpec::Earliest()) == List{{"t", 0, 0, -1, ""}, none});
  CHECK(listed(OffsetSpec::ForTimestamp(absl::FromUnixSeconds(1002))) ==
        List{{"t", 0, 2, epochs[0], ""}, none});
  // Offset 2 is out of range in partition 1.
  CHECK(ActualOffset(consumer->ListOffsets(OffsetSpec::At(2)).status()) == 0);
  CHECK(ActualOffset(topic->ListOffsets(OffsetSpec::At(2)).status()) == 0);
  // Committed() gives the group's offset, or follows auto_offset_reset if there is none.
  REQUIRE(consumer->Commit(List{{"t", 0, 5, epochs[1], "words"}}).ok());
  CHECK(*consumer->ListOffsets(OffsetSpec::Committed()) == List{{"t", 0, 5, epochs[1], ""}, none});
  CHECK(ReasonOf(topic->ListOffsets(OffsetSpec::Committed()).status()) == ErrorReason::kNoGroup);
  auto stranger = log.NewConsumer({.topics = {"t"}});
  CHECK(ReasonOf(stranger->ListOffsets(OffsetSpec::Committed()).status()) == ErrorReason::kNoGroup);
  REQUIRE(log.DeleteTopic("t").ok());
  CHECK(ReasonOf(topic->ListOffsets({}).status()) == ErrorReason::kUnknownTopic);
}

TEST_CASE("Lag returns the number of records that remain to be read", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 5, 0);
  Fill(*topic, 3, 1);
  auto consumer = log.NewConsumer({.topics = {"t"}, .max_poll_records = 2});
  CHECK(*consumer->Lag() == 8);
  PollNow(&*consumer);
  CHECK(*consumer->Lag() == 6);
  Fill(*topic, 1, 1);
  CHECK(*consumer->Lag() == 7);
  REQUIRE(consumer->Seek(OffsetSpec::Latest()).ok());
  CHECK(*consumer->Lag() == 0);
  auto bounded = log.NewConsumer({.topics = {"t"}, .until = OffsetSpec::At(2)});
  CHECK(*bounded->Lag() == 4);
  REQUIRE(bounded->Seek(OffsetSpec::Latest()).ok());  // beyond the end
  CHECK(*bounded->Lag() == 0);
  auto lost =
      log.NewConsumer({.group = "g", .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kNone});
  CHECK(ReasonOf(lost->Lag().status()) == ErrorReason::kBelowLogStart);
}

TEST_CASE("a consumer stops at the position given by its until option", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.batch_bytes = 1024});
  Fill(*topic, 40);
  struct Range {
    OffsetSpec from, until;
    int64_t first, end;
  };
  const auto second = [](int i) {
    return OffsetSpec::ForTimestamp(absl::FromUnixSeconds(1000 + i));
  };
  const Range range = GENERATE_COPY(values<Range>({
      {OffsetSpec::Earliest(), OffsetSpec::Latest(), 0, 40},
      {OffsetSpec::Last(5), OffsetSpec::Latest(), 35, 40},
      {OffsetSpec::At(7), OffsetSpec::At(23), 7, 23},
      {OffsetSpec::At(3), OffsetSpec::Last(30), 3, 10},
      {second(12), second(13), 12, 13},
      {OffsetSpec::At(9), OffsetSpec::At(9), 9, 9},
      {OffsetSpec::Latest(), OffsetSpec::Earliest(), 40, 40},  // empty range
  }));
  CAPTURE(range.first, range.end);
  auto consumer = Must(log.NewConsumer({.topics = {"t"},
                                        .from = range.from,
                                        .until = range.until,
                                        .max_poll_records = 4,
                                        .tuning = {1024}}));
  Fill(*topic, 10);  // appended after `until` was resolved
  Offsets expected;
  for (int64_t offset = range.first; offset < range.end; ++offset) expected.push_back(offset);
  CHECK(*consumer.Lag() == static_cast<int64_t>(expected.size()));
  CHECK(PollToTheEnd(&consumer)[0] == expected);
  CHECK(*consumer.Position({"t", 0}) == range.end);
  bool caught_up = false;
  CHECK(PollNow(&consumer, &caught_up).empty());
  CHECK(caught_up);
  // After a seek, the consumer reads up to the same end again.
  REQUIRE(consumer.Seek(OffsetSpec::Earliest()).ok());
  CHECK(PollToTheEnd(&consumer)[0].size() ==
        static_cast<std::size_t>(range.first == 40 ? 0 : range.end));
}

TEST_CASE("the until option also applies to partitions that are assigned to the consumer later",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 3, 0);
  auto consumer = log.NewConsumer(
      {.assignment = {{"t", 0}}, .from = OffsetSpec::Last(2), .until = OffsetSpec::Latest()});
  Fill(*topic, 3, 0);
  Fill(*topic, 5, 1);
  REQUIRE(consumer->Assign({{"t", 0}, {"t", 1}}).ok());
  Fill(*topic, 1, 1);
  CHECK(PollToTheEnd(&*consumer) == ByPartition{{0, {1, 2}}, {1, {3, 4}}});
  // An Assign whose start position cannot be resolved changes nothing.
  auto exact = Must(log.NewConsumer({.assignment = {{"t", 1}}, .from = OffsetSpec::At(6)}));
  REQUIRE(log.OpenTopic("empty").ok());
  CHECK(ReasonOf(exact.Assign({{"empty", 0}})) == ErrorReason::kBeyondHighWatermark);
  CHECK(exact.Assignment() == std::vector<TopicPartition>{{"t", 1}});
  CHECK(ReasonOf(log.NewConsumer({.topics = {"empty"}, .until = OffsetSpec::At(1)}).status()) ==
        ErrorReason::kBeyondHighWatermark);
}

TEST_CASE("Poll advances the position past records that the filter rejects", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.batch_bytes = 1024});
  Fill(*topic, 100);
  int asked = 0;
  auto consumer = log.NewConsumer({.group = "g",
                                   .topics = {"t"},
                                   .max_poll_records = 3,
                                   .filter =
                                       [&asked](const RecordView& record) {
                                         ++asked;
                                         return record.offset() == 5 || record.offset() >= 60;
                                       },
                                   .tuning = {1024}});
  ConsumerRecords records;
  Offsets offsets;
  int empty = 0;
  do {
    REQUIRE(consumer->Poll(absl::Hours(1), &records).ok());  // never blocks
    CHECK(records.size() <= 3);
    if (records.empty()) ++empty;
    for (const auto& record : records) {
      CHECK(record.value().starts_with(std::to_string(record.offset()) + "."));
      offsets.push_back(record.offset());
    }
  } while (!records.caught_up());
  Offsets expected = {5};
  for (int64_t offset = 60; offset < 100; ++offset) expected.push_back(offset);
  CHECK(offsets == expected);
  CHECK(asked == 100);
  CHECK(empty > 0);  // Poll returns after one fetch, even if it is empty
  REQUIRE(consumer->Commit().ok());
  CHECK(consumer->Committed()->front().offset == 100);
}

TEST_CASE("a filter that rejects every record advances all partitions to their end", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 5, 0);
  Fill(*topic, 4, 1);
  auto consumer =
      log.NewConsumer({.topics = {"t"}, .filter = [](const RecordView&) { return false; }});
  CHECK(PollToTheEnd(&*consumer).empty());
  CHECK(*consumer->Position({"t", 0}) == 5);
  CHECK(*consumer->Position({"t", 1}) == 4);
}

TEST_CASE("a partition with a large backlog does not starve other partitions",
          "[scenario][promise:fair-turns]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  for (const char* const name : {"a", "huge", "z"}) {
    auto topic = log.OpenTopic(name, {.durability = Durability::kProcess});
    Fill(*topic, std::string(name) == "huge" ? 300 : 5);
  }
  const int32_t most = GENERATE(1, 3);
  auto consumer = log.NewConsumer({.topics = {"huge", "a", "z"}, .max_poll_records = most});
  std::map<std::string, int> seen;
  ConsumerRecords records;
  for (int poll = 0; poll < 15; ++poll) {
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
    CHECK_FALSE(records.empty());
    for (const auto& record : records) ++seen[std::string(record.topic())];
    const int turns = (poll + 1) / 3;  // minimum turns of each topic so far
    for (const char* const name : {"a", "z"}) CHECK(seen[name] >= std::min(turns, 5));
  }
}

TEST_CASE("a topic whose reads fail does not starve other topics",
          "[scenario][promise:fair-turns]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  for (const char* const name : {"a", "gone", "z"}) Fill(*log.OpenTopic(name), 4);
  auto consumer = log.NewConsumer({.topics = {"a", "gone", "z"}, .max_poll_records = 1});
  REQUIRE(log.DeleteTopic("gone").ok());
  std::map<std::string, int> seen;
  int errors = 0;
  ConsumerRecords records;
  for (int poll = 0; poll < 12; ++poll) {
    const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
    if (!polled.ok()) {
      CHECK(ReasonOf(polled) == ErrorReason::kUnknownTopic);
      ++errors;
    }
    CHECK_FALSE(records.caught_up());
    for (const auto& record : records) ++seen[std::string(record.topic())];
  }
  CHECK(seen["a"] == 4);
  CHECK(seen["z"] == 4);
  CHECK(errors == 4);
}

TEST_CASE("a consumer reads added partitions from their beginning",
          "[scenario][promise:added-partitions]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  Fill(*topic, 2);
  auto consumer = log.NewConsumer(
      {.group = "g", .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kLatest});
  auto newest = log.NewConsumer({.topics = {"t"}, .from = OffsetSpec::Latest()});
  auto bounded = log.NewConsumer({.topics = {"t"}, .until = OffsetSpec::Latest()});
  auto assigned = log.NewConsumer({.assignment = {{"t", 0}}});
  CHECK(PollNow(&*consumer).empty());
  REQUIRE(log.AlterTopic("t", {.partitions = 4}).ok());
  Fill(*topic, 3, 2);
  Fill(*topic, 4, 3);
  // The group already has a committed offset in new partition 3.
  REQUIRE(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"t", 3, 1}})).ok());
  // A guest's consumer receives the partitions of its group from the owner, asynchronously.
  CHECK(PollToTheEnd(&*consumer) == ByPartition{{2, {0, 1, 2}}, {3, {1, 2, 3}}});
  CHECK(consumer->Assignment() ==
        std::vector<TopicPartition>{{"t", 0}, {"t", 1}, {"t", 2}, {"t", 3}});
  CHECK(PollToTheEnd(&*newest) == ByPartition{{2, {0, 1, 2}}, {3, {0, 1, 2, 3}}});
  CHECK(PollToTheEnd(&*bounded) == ByPartition{{0, {0, 1}}});
  CHECK(PollToTheEnd(&*assigned) == ByPartition{{0, {0, 1}}});
  CHECK(bounded->Assignment().size() == 1);
  Fill(*topic, 1, 1);
  CHECK(PollNow(&*consumer) == ByPartition{{1, {0}}});
  REQUIRE(consumer->Commit().ok());
  CHECK(consumer->Committed()->size() == 4);
}

TEST_CASE("a blocked Poll returns records from a partition that is added while it waits",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  auto consumer = log.NewConsumer({.topics = {"t"}});
  const bool paused = GENERATE(false, true);
  if (paused) REQUIRE(consumer->Pause({{"t", 0}}).ok());
  std::thread adder([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(30));
    static_cast<void>(log.AlterTopic("t", {.partitions = 2}));
    std::this_thread::sleep_for(std::chrono::milliseconds(30));
    static_cast<void>(topic->Append({.value = "v", .partition = 1}).status());
  });
  ConsumerRecords records;
  const auto start = std::chrono::steady_clock::now();
  const absl::Status polled = consumer->Poll(absl::Seconds(60), &records);
  const auto took = std::chrono::steady_clock::now() - start;
  adder.join();
  CHECK(polled.ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].partition() == 1);
  CHECK(took < std::chrono::seconds(20));
}

TEST_CASE("auto-commit commits the records of earlier polls when the interval has elapsed",
          "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  auto topic = log.OpenTopic("t");
  Fill(*topic, 5);
  const auto committed = [&]() -> int64_t {
    const auto offsets = Must(log.CommittedOffsets("g"));
    return offsets.empty() ? -1 : offsets.front().offset;
  };
  auto consumer = log.NewConsumer({.group = "g",
                                   .topics = {"t"},
                                   .auto_commit_interval = absl::Seconds(5),
                                   .max_poll_records = 2});
  PollNow(&*consumer);  // 0 and 1
  clock.Advance(absl::Milliseconds(4999));
  PollNow(&*consumer);  // 2 and 3
  CHECK(committed() == -1);
  clock.Advance(absl::Milliseconds(1));
  PollNow(&*consumer);  // commits first, then returns 4
  CHECK(committed() == 4);
  PollNow(&*consumer);
  CHECK(committed() == 4);
  // A blocked Poll also commits on time.
  ConsumerRecords records;
  REQUIRE(consumer->Poll(absl::Hours(1), &records).ok());
  CHECK(committed() == 5);
  Fill(*topic, 1);
  PollNow(&*consumer);
  REQUIRE(consumer->Close().ok());
  CHECK(committed() == 6);
  Fill(*topic, 1);
  {
    auto next = log.NewConsumer(
        {.group = "g", .topics = {"t"}, .auto_commit_interval = absl::Milliseconds(1)});
    CHECK(PollNow(&*next) == ByPartition{{0, {6}}});
  }
  CHECK(committed() == 7);  // the destructor commits, like Close
  auto idle = log.NewConsumer(
      {.group = "g", .topics = {"t"}, .auto_commit_interval = absl::Milliseconds(1)});
  REQUIRE(idle->Seek(OffsetSpec::Earliest()).ok());
  REQUIRE(idle->Close().ok());
  CHECK(committed() == 7);  // no record was returned
}

TEST_CASE("auto-commit runs while Poll is blocked", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  Fill(*topic, 2);
  auto consumer = log.NewConsumer(
      {.group = "g", .topics = {"t"}, .auto_commit_interval = absl::Milliseconds(20)});
  CHECK(PollToTheEnd(&*consumer) == ByPartition{{0, {0, 1}}});
  bool committed = false;
  std::thread watcher([&] {
    const auto start = std::chrono::steady_clock::now();
    while (!committed && std::chrono::steady_clock::now() - start < std::chrono::seconds(20)) {
      const auto offsets = log.CommittedOffsets("g");
      committed = offsets.ok() && !offsets->empty() && offsets->front().offset == 2;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    consumer->Wakeup();
  });
  ConsumerRecords records;
  const absl::Status polled = consumer->Poll(absl::InfiniteDuration(), &records);
  watcher.join();
  CHECK(ReasonOf(polled) == ErrorReason::kWokenUp);
  CHECK(committed);
}

TEST_CASE("a failed auto-commit is reported, and Close still closes the consumer",
          "[scenario][not-leader]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  ManualClock clock;
  LogOptions options;
  options.directory = "log";
  options.file_system = &files;
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  auto topic = log.OpenTopic("t");
  Fill(*topic, 3);
  const ConsumerOptions with_group = {
      .group = "g", .topics = {"t"}, .auto_commit_interval = absl::Seconds(5)};
  auto consumer = log.NewConsumer(with_group);
  CHECK(PollNow(&*consumer) == ByPartition{{0, {0, 1, 2}}});
  files.Intercept([](const FaultFileSystem::Call& call) {
    const bool of_journal =
        call.name == "WriteAt" && call.path.find("journal") != std::string::npos;
    return of_journal ? absl::InternalError("broken") : absl::OkStatus();
  });
  CHECK_FALSE(topic->Append({.value = "v"}).ok());
  clock.Advance(absl::Seconds(5));
  ConsumerRecords records;
  CHECK(ReasonOf(consumer->Poll(absl::ZeroDuration(), &records)) == ErrorReason::kPoisoned);
  CHECK(consumer->Poll(absl::ZeroDuration(), &records).ok());  // one error per interval
  CHECK(ReasonOf(consumer->Close()) == ErrorReason::kPoisoned);
  CHECK(consumer->Close().ok());
  CHECK(ReasonOf(consumer->Poll(absl::ZeroDuration(), &records)) == ErrorReason::kClosed);
  files.Heal();
  REQUIRE(log.Reopen().ok());
  auto next = log.NewConsumer(with_group);
  REQUIRE(next.ok());  // the failed Close has left the group
  CHECK(PollNow(&*next) == ByPartition{{0, {0, 1, 2}}});
  REQUIRE(log.Close().ok());
  CHECK(next->Close().ok());  // nothing to commit to once the log is closed
}

TEST_CASE("a group with kLatest reset misses no records appended while it has no consumer",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t");
  REQUIRE(topic.Append({.value = "before"}).ok());
  const auto values = [&] {
    Consumer consumer = *log.NewConsumer({.group = "g",
                                          .topics = {"t"},
                                          .auto_offset_reset = AutoOffsetReset::kLatest,
                                          .auto_commit_interval = absl::Hours(1)});
    const ConsumerRecords records = MustPoll(consumer);
    std::vector<std::string> seen;
    for (const auto& record : records) seen.emplace_back(record.value());
    REQUIRE(consumer.Close().ok());
    return seen;
  };
  CHECK(values().empty());
  REQUIRE(topic.Append({.value = "meanwhile"}).ok());
  CHECK(values() == std::vector<std::string>{"meanwhile"});
}

TEST_CASE("a group that was inactive when partitions were added reads them from the beginning",
          "[scenario][promise:added-partitions]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t", {.partitions = 2});
  REQUIRE(log.OpenTopic("other").ok());
  Fill(topic, 2);
  const auto consumer = [&](const std::string& group) {
    return *log.NewConsumer(
        {.group = group, .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kLatest});
  };
  REQUIRE(consumer("away").Commit().ok());
  REQUIRE(log.AlterOffsets("of other", {{"other", 0, 0}}).ok());
  REQUIRE(log.AlterTopic("t", {.partitions = 4}).ok());
  Fill(topic, 3, 2);
  if (place.survives_close()) {
    REQUIRE(log.Close().ok());
    log = OpenLog(place.options());
  }
  Consumer back = consumer("away");
  CHECK(PollToTheEnd(&back) == ByPartition{{2, {0, 1, 2}}});
  Consumer another = consumer("of other");
  CHECK(PollNow(&another).empty());
}

TEST_CASE("Poll reports kLogTruncated after a truncation until the consumer seeks",
          "[scenario][promise:cut-position][not-leader]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  LogOptions options;
  options.directory = "log";
  options.file_system = &files;
  options.background_thread = false;
  Log log = OpenLog(std::move(options));
  auto durable = log.OpenTopic("durable");
  auto topic = log.OpenTopic("t", {.durability = Durability::kProcess});
  Fill(*topic, 2);
  REQUIRE(durable->Append({.value = "v"}).ok());  // also fsyncs the earlier records
  auto consumer = log.NewConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 3});
  Fill(*topic, 8);
  CHECK(PollNow(&*consumer).at(0) == Offsets{0, 1, 2});
  CHECK(PollNow(&*consumer).at(0) == Offsets{3, 4, 5});
  // Lose the unsynced data and fail a segment write, so that Reopen recovers from what is on disk.
  memory.CutPower();
  files.Intercept([](const FaultFileSystem::Call& call) {
    const bool of_segment =
        call.name == "WriteAt" && call.path.find("segments") != std::string::npos;
    return of_segment ? absl::InternalError("broken") : absl::OkStatus();
  });
  CHECK_FALSE(durable->Append({.value = std::string(400'000, 'x')}).ok());
  files.Heal();
  const absl::Status reopened = log.Reopen();
  INFO(reopened);
  REQUIRE(reopened.ok());
  REQUIRE(topic->GetWatermarks(0)->high_watermark == 2);
  ConsumerRecords records;
  const int added = GENERATE(0, 4, 20);  // ends before, at and after the position
  Fill(*topic, added);
  for (int poll = 0; poll < 2; ++poll) {
    const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
    CHECK(ReasonOf(polled) == ErrorReason::kLogTruncated);
    CHECK(ActualOffset(polled) == 2);
    CHECK(records.empty());
    CHECK(*consumer->Position({"t", 0}) == 6);
  }
  // Committing the stale position does not hide the truncation from the next consumer.
  REQUIRE(consumer->Commit().ok());
  REQUIRE(consumer->Close().ok());
  auto next = log.NewConsumer({.group = "g", .topics = {"t"}});
  const absl::Status polled = next->Poll(absl::ZeroDuration(), &records);
  CHECK(ReasonOf(polled) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(polled) == 2);
  REQUIRE(next->Seek(OffsetSpec::At(2)).ok());
  CHECK(PollToTheEnd(&*next)[0].size() == static_cast<std::size_t>(added));
}

TEST_CASE("Log, Topic, Consumer and ConsumerRecords may be destroyed in any order",
          "[scenario][not-tiny]") {
  const World world = AnyWorld();
  std::array<int, 4> order = {0, 1, 2, 3};
  do {
    Place place(world);
    std::optional<Log> log = OpenLog(place.options());
    std::optional<Topic> topic = *log->OpenTopic("t", {.batch_bytes = 1024});
    Fill(*topic, 20);
    std::optional<Consumer> consumer =
        *log->NewConsumer({.group = "g", .topics = {"t"}, .auto_commit_interval = absl::Hours(1)});
    std::optional<ConsumerRecords> records;
    REQUIRE(consumer->ReadyFd().ok());
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records.emplace()).ok());
    bool right = records->size() > 5;
    for (const int which : order) {
      if (which == 0) log.reset();
      if (which == 1) topic.reset();
      if (which == 2) consumer.reset();
      if (which == 3) records.reset();
      if (!records.has_value()) continue;
      for (const auto& record : *records) {
        right = right && record.topic() == "t" &&
                record.value().starts_with(std::to_string(record.offset()) + ".");
      }
    }
    CHECK(right);
  } while (std::next_permutation(order.begin(), order.end()));
}

TEST_CASE("Poll does not wait for records after the until position", "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  auto topic = log.OpenTopic("t", {.partitions = 2});
  auto bounded = log.NewConsumer({.topics = {"t"}, .until = OffsetSpec::Latest()});
  Fill(*topic, 3);
  const ConsumerRecords records = MustPoll(*bounded, absl::Hours(1));
  CHECK(records.empty());
  CHECK(records.caught_up());
  CHECK(clock.Monotonic() == absl::ZeroDuration());
}

TEST_CASE("Assign auto-commits the partitions that it unassigns", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 3, 0);
  auto consumer = log.NewConsumer(
      {.group = "g", .assignment = {{"t", 0}}, .auto_commit_interval = absl::Hours(1)});
  CHECK(PollToTheEnd(&*consumer)[0].size() == 3);
  REQUIRE(consumer->Assign({{"t", 1}}).ok());
  const auto committed = log.CommittedOffsets("g");
  REQUIRE(committed->size() == 1);
  CHECK(committed->front().partition == 0);
  CHECK(committed->front().offset == 3);
}

TEST_CASE("a consumer with assigned partitions gets kUnknownTopic if their topic is deleted",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  REQUIRE(log.OpenTopic("t").ok());
  auto consumer = log.NewConsumer({.assignment = {{"t", 0}}});
  REQUIRE(log.DeleteTopic("t").ok());
  ConsumerRecords records;
  for (const absl::Duration timeout : {absl::ZeroDuration(), absl::InfiniteDuration()}) {
    CHECK(ReasonOf(consumer->Poll(timeout, &records)) == ErrorReason::kUnknownTopic);
  }
}

TEST_CASE("a consumer with the until option does not wait for a deleted topic", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  Fill(*log.OpenTopic("t-1"), 3);
  Fill(*log.OpenTopic("t-2"), 2);
  auto consumer = log.NewConsumer({.topics = {"t-*"}, .until = OffsetSpec::Latest()});
  REQUIRE(log.DeleteTopic("t-1").ok());
  CHECK(PollToTheEnd(&*consumer)[0].size() == 2);
}

}  // namespace
}  // namespace eventlog::test
