// Tests for whom cleanup waits, and how every other reader learns what it has lost.
#include <map>
#include <string>
#include <vector>

#include "eventlog/metrics.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kDay = absl::Hours(24);

// A log with the topic "t" and a manual clock.
class HoldingLog {
 public:
  HoldingLog(World world, TopicOptions options) : place_(world), options_(std::move(options)) {
    Open();
  }
  // Does nothing in a memory log. Consumers must be closed.
  void Restart() {
    if (!place_.survives_close()) return;
    REQUIRE(log.Close().ok());
    Open();
  }
  void Append(int count, int32_t partition = 0, std::size_t bytes = 10) const {
    for (int i = 0; i < count; ++i) {
      REQUIRE(topic.Append({.value = std::string(bytes, 'v'), .partition = partition}).ok());
    }
  }
  // Lets the days pass. In a compacted topic, a key changes each day, so that segments roll.
  void Pass(int days) {
    for (int day = 0; day < days; ++day) {
      if (options_.cleanup_policy.has_value())
        REQUIRE(topic.Append({.key = "other", .value = "v"}).ok());
      clock.Advance(kDay);
      REQUIRE(log.RunMaintenance().ok());
      for (int step = 0; step < 10; ++step) {  // compaction pauses between its steps
        clock.Advance(absl::Seconds(1));
        REQUIRE(log.RunMaintenance().ok());
      }
    }
  }
  int64_t start() const { return topic.GetWatermarks(0)->log_start_offset; }
  void Commit(const std::string& group, int64_t offset, int32_t partition = 0) {
    const TopicPartitionOffset position = {"t", partition, offset};
    REQUIRE(log.AlterOffsets(group, {&position, 1}).ok());
  }
  // Applies what a new consumer reads to `copy`, and commits it. Returns the first error.
  absl::Status Follow(ConsumerOptions options) {
    options.topics = {"t"};
    Consumer consumer = log.NewConsumer(options).value();
    ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      for (const RecordView& record : records) {
        ++received;
        copy[std::string(record.key())] = !record.is_tombstone();
      }
    } while (!records.caught_up());
    return options.group.empty() ? absl::OkStatus() : consumer.Commit();
  }
  bool HasTombstone() {
    copy.clear();
    REQUIRE(Follow({}).ok());
    return copy.contains("user");
  }
  // The group reads a value of the key "user", which is then deleted at offset 1.
  void DeleteBehind(const std::string& group) {
    REQUIRE(topic.Append({.key = "user", .value = "v"}).ok());
    REQUIRE(Follow({.group = group}).ok());
    REQUIRE(topic.Append({.key = "user"}).ok());
  }

 private:
  void Open() {
    log = Log();
    LogOptions options = place_.options();
    options.clock = &clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kUnreadDeleted) losses.emplace_back(event.message);
      if (event.kind == LogEvent::Kind::kRetentionHeld) delays.emplace_back(event.message);
    };
    log = OpenLog(options);
    topic = log.OpenTopic("t", options_).value();
  }

  Place place_;
  const TopicOptions options_;

 public:
  ManualClock clock;
  std::vector<std::string> losses;
  std::vector<std::string> delays;
  std::map<std::string, bool> copy;  // whether each key has a value
  int received = 0;
  Log log;
  Topic topic;
};

TopicOptions Compacted(std::vector<std::pair<std::string, std::string>> configs = {}) {
  configs.emplace_back("segment.ms", "3600000");
  configs.emplace_back("min.cleanable.dirty.ratio", "0");
  return {.configs = std::move(configs), .cleanup_policy = CleanupPolicy::kCompact};
}

TEST_CASE("retention keeps a delayed job until it has run, while no worker is open",
          "[scenario][promise:held-records]") {
  HoldingLog world(AnyWorld(), {.retention = 7 * kDay});
  const ShareConsumerOptions mailer = {.group = "w", .topics = {"t"}, .wait_for_timestamp = true};
  REQUIRE(world.log.NewShareConsumer(mailer).ok());
  REQUIRE(world.topic.Append({.value = "job", .timestamp = world.clock.Now() + 30 * kDay}).ok());
  world.Restart();
  world.Pass(29);
  CHECK(world.delays.empty());  // the job is not due yet
  world.Pass(2);
  CHECK(world.start() == 0);
  REQUIRE(world.delays.size() == 1);
  CHECK_THAT(world.delays[0], Catch::Contains("topic t, because group w has not finished"));
  CHECK_THAT(PrometheusText(world.log),
             Catch::Contains("eventlog_group_held_records{group=\"w\",topic=\"t\"} 1\n"));

  ShareConsumer worker = world.log.NewShareConsumer(mailer).value();
  const ConsumerRecords jobs = MustPoll(worker);
  REQUIRE(jobs.size() == 1);
  REQUIRE(worker.Accept(jobs[0]).ok());
  world.Pass(1);
  CHECK(world.start() == 1);
  CHECK(world.losses.empty());
}

TEST_CASE("a hold covers topics that match its pattern, until it is released", "[scenario]") {
  HoldingLog world(AnyWorld(), {.retention = kDay});
  REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"*"}}).ok());
  REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"u"}, .adds = true}).ok());
  REQUIRE(world.log.HoldRecords({.group = "h", .topics = {"*"}, .excluded_topic = "t"}).ok());
  CHECK(world.log.CommittedOffsets("g").value().empty());
  world.Append(3);
  world.Commit("g", 1);
  world.Pass(2);
  CHECK(world.start() == 1);

  if (GENERATE(true, false)) {
    REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"u"}}).ok());
  } else {
    REQUIRE(world.log.DeleteGroup("g").ok());
  }
  world.Pass(1);
  CHECK(world.start() == 3);
  CHECK(world.log.DeleteGroup("h").ok());
  CHECK(ReasonOf(world.log.DeleteGroup("h")) == ErrorReason::kUnknownGroup);
}

TEST_CASE("a recreated topic is not held by the queue of the deleted one", "[scenario]") {
  HoldingLog world(AnyWorld(), {.retention = kDay});
  REQUIRE(world.log.NewShareConsumer({.group = "w", .topics = {"t"}}).ok());
  REQUIRE(world.log.DeleteTopic("t").ok());
  world.topic = world.log.CreateTopic("t", {.retention = kDay}).value();
  world.Append(1);
  world.Pass(2);
  CHECK(world.start() == 1);
}

TEST_CASE("size limits delete held records, and name the group", "[scenario][not-tiny]") {
  const char* const limit = GENERATE("retention.bytes", "retain.for.groups.bytes");
  HoldingLog world(AnyWorld(),
                   {.retention = kDay, .segment_bytes = 64 << 10, .configs = {{limit, "100000"}}});
  REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"t"}}).ok());
  world.Append(40, 0, 10'000);
  world.Pass(2);
  CHECK(world.start() > 0);
  CHECK(world.start() < 40);
  REQUIRE_FALSE(world.losses.empty());
  CHECK_THAT(world.losses[0], Catch::Contains("unfinished records of group g"));
}

TEST_CASE("a group that has lost records gets one error, and continues after a restart",
          "[scenario][promise:reported-losses]") {
  HoldingLog world(AnyWorld(), {.partitions = 2, .retention = 7 * kDay});
  const ConsumerOptions billing = {
      .group = "billing",
      .auto_offset_reset =
          GENERATE(ConsumerOptions().auto_offset_reset, AutoOffsetReset::kStartAtLatest)};
  world.Append(6, 0);
  world.Append(3, 1);
  world.Commit("billing", 1, 0);
  world.Commit("billing", 2, 1);
  world.Pass(8);
  world.Append(1);

  const absl::Status lost = world.Follow(billing);
  CHECK(ReasonOf(lost) == ErrorReason::kBelowLogStart);
  CHECK(ActualOffset(lost) == 6);
  CHECK_THAT(lost.ToString(), Catch::Contains("group billing") &&
                                  Catch::Contains("t-0: the records at offsets 1 to 5") &&
                                  Catch::Contains("t-1: the records at offsets 2 to 2"));
  world.Restart();
  CHECK(world.Follow(billing).ok());
  CHECK(world.received == 1);
}

TEST_CASE("an open consumer reports a loss once, even while other partitions have records",
          "[scenario]") {
  HoldingLog world(AnyWorld(), {.partitions = 2});
  Consumer consumer = world.log.NewConsumer({.group = GENERATE("", "g"), .topics = {"t"}}).value();
  ConsumerRecords records = MustPoll(consumer);
  world.Append(3, 1);
  REQUIRE(world.topic.DeleteRecords(1, 2).ok());
  int errors = 0;
  std::size_t received = 0;
  for (int round = 0; round < 4; ++round) {
    world.Append(1, 0);
    errors += consumer.Poll(absl::ZeroDuration(), &records).ok() ? 0 : 1;
    received += records.size();
  }
  CHECK(errors == 1);
  CHECK(received == 5);
}

TEST_CASE("compaction keeps a tombstone until the groups that hold it have read it",
          "[scenario][promise:held-records]") {
  const bool is_named = GENERATE(true, false);
  HoldingLog world(AnyWorld(), is_named ? Compacted({{"retain.for.groups", "g"}}) : Compacted());
  if (!is_named) REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"t"}}).ok());
  world.DeleteBehind("g");
  world.Pass(8);
  REQUIRE(world.Follow({.group = "g"}).ok());
  CHECK_FALSE(world.copy["user"]);
  world.Pass(4);
  CHECK_FALSE(world.HasTombstone());
  CHECK(world.losses.empty());
}

TEST_CASE("background compaction keeps the superseded records of a holder", "[scenario]") {
  HoldingLog world(AnyWorld(), Compacted());
  REQUIRE(world.log.HoldRecords({.group = "g", .topics = {"t"}}).ok());
  world.Pass(8);
  REQUIRE(world.Follow({.group = "g"}).ok());
  CHECK(std::exchange(world.received, 0) == 8);
  world.Pass(1);
  REQUIRE(world.Follow({}).ok());
  CHECK(world.received < 9);
}

// Returns the values that are there now, or the error.
std::string PollValues(Consumer* consumer) {
  std::string values;
  ConsumerRecords records;
  do {
    const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
    if (!polled.ok()) return polled.ToString();
    for (const RecordView& record : records) values += record.value();
  } while (!records.caught_up());
  return values;
}

TEST_CASE("a consumer that starts at the end misses no record of a later partition", "[scenario]") {
  const std::string group = GENERATE("", "g");
  HoldingLog world(AnyWorld(), {});
  world.Append(1);
  const ConsumerOptions options = {
      .group = group, .topics = {"t*"}, .auto_offset_reset = AutoOffsetReset::kStartAtLatest};
  Consumer consumer = world.log.NewConsumer(options).value();
  if (!group.empty()) REQUIRE(consumer.Close().ok());
  REQUIRE(world.log.AlterTopic("t", {.partitions = 2}).ok());
  world.Append(1, /*partition=*/1, /*bytes=*/1);
  REQUIRE(world.log.OpenTopic("t2")->Append({.value = "v"}).ok());
  if (!group.empty()) consumer = world.log.NewConsumer(options).value();
  CHECK(PollValues(&consumer) == "vv");
}

TEST_CASE("a group is told about the lost records of a later topic", "[scenario]") {
  HoldingLog world(AnyWorld(), {.retention = kDay});
  world.Append(1);
  world.Pass(3);
  REQUIRE(world.log.NewConsumer({.group = "g", .topics = {"t*"}})->Close().ok());
  REQUIRE(world.log.OpenTopic("t2", {.retention = kDay})->Append({.value = "lost"}).ok());
  world.Pass(3);
  world.Restart();
  Consumer consumer = world.log.NewConsumer({.group = "g", .topics = {"t*"}}).value();
  CHECK_THAT(PollValues(&consumer), Catch::Contains("them: t2-0: the records at offsets 0 to 0;"));
  CHECK(PollValues(&consumer).empty());
}

TEST_CASE("a group that has missed a tombstone gets one error, also after a restart",
          "[scenario]") {
  // An erasure deadline takes precedence over a hold.
  const bool has_deadline = GENERATE(false, true);
  HoldingLog world(AnyWorld(), has_deadline ? Compacted({{"max.compaction.lag.ms", "86400000"},
                                                         {"retain.for.groups", "g"}})
                                            : Compacted());
  world.DeleteBehind("g");
  world.Pass(8);
  CHECK_FALSE(world.HasTombstone());
  REQUIRE(world.losses.size() == 1);
  CHECK_THAT(world.losses[0], Catch::Contains("tombstones that group g has not read"));
  world.Restart();

  CHECK(world.Follow({.group = "new"}).ok());
  const absl::Status missed = world.Follow({.group = "g"});
  CHECK(ReasonOf(missed) == ErrorReason::kBelowLogStart);
  CHECK_THAT(missed.ToString(), Catch::Contains("t-0: tombstones at offsets 1 to 1"));
  world.Restart();
  CHECK(world.Follow({.group = "g"}).ok());
}

TEST_CASE("Compact tells a group about a missed tombstone, and a reset clears that", "[scenario]") {
  HoldingLog world(AnyWorld(), Compacted({{"delete.retention.ms", "0"}}));
  world.DeleteBehind("g");
  world.Commit("reset", 1);
  for (int pass = 0; pass < 2; ++pass) REQUIRE(world.topic.Compact().ok());
  CHECK_FALSE(world.HasTombstone());
  CHECK(ReasonOf(world.Follow({.group = "g"})) == ErrorReason::kBelowLogStart);
  world.Commit("reset", 0);
  CHECK(world.Follow({.group = "reset"}).ok());
}

TEST_CASE("compaction keeps an expired tombstone for a group that is replaying the topic",
          "[scenario]") {
  HoldingLog world(AnyWorld(), Compacted());
  world.DeleteBehind("g");
  for (int day = 0; day < 4; ++day) {
    world.clock.Advance(kDay);
    world.Commit("g", 1);
    REQUIRE(world.topic.Compact().ok());
  }
  REQUIRE(world.Follow({.group = "g"}).ok());
  CHECK_FALSE(world.copy["user"]);
}

}  // namespace
}  // namespace eventlog::test
