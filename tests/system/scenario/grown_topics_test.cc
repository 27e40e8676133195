// Key lookups and expected versions in compacted topics whose keys have records in several
// partitions, because partitions were added or a writer used a different partitioner.
#include <atomic>
#include <initializer_list>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Values = std::vector<std::string>;

// Returns a key that maps to the given partitions when the topic has 2, 3, ... partitions.
std::string KeyIn(std::initializer_list<int32_t> partitions) {
  for (int i = 0;; ++i) {
    std::string key = "key-" + std::to_string(i);
    int32_t count = 2;
    bool fits = true;
    for (const int32_t partition : partitions) {
      fits = fits && PartitionForKey(key, count++) == partition;
    }
    if (fits) return key;
  }
}

// A compacted topic "t" that starts with two partitions.
struct GrowingLog {
  explicit GrowingLog(World world) : place(world) {
    log = OpenLog(Options());
    topic = *log.OpenTopic("t", {.partitions = 2,
                                 .configs = {{"delete.retention.ms", "0"}},
                                 .cleanup_policy = CleanupPolicy::kCompact});
  }
  LogOptions Options() {
    LogOptions options = place.options();
    options.clock = &clock;
    return options;
  }
  void Grow(int32_t partitions) {
    REQUIRE(log.AlterTopic("t", {.partitions = partitions}, {.force = true}).ok());
  }
  void Reopen() {
    if (!place.survives_close()) return;
    REQUIRE(log.Close().ok());
    log = OpenLog(Options());
    topic = *log.OpenTopic("t");
  }
  int64_t Append(const ProducerRecord& record) const {
    const auto appended = Must(topic.Append(record));
    return appended.offset;
  }
  Record Latest(const std::string& key) const { return Must(topic.Latest(key)); }
  Values History(const std::string& key, int64_t from = 0) const {
    ConsumerRecords records;
    const absl::Status read = topic.History(key, from, &records);
    INFO(read);
    REQUIRE(read.ok());
    Values values;
    for (const RecordView& record : records) {
      values.push_back(std::string(record.value()) + "@" + std::to_string(record.partition()));
    }
    return values;
  }

  ManualClock clock;
  Place place;
  Log log;
  Topic topic;
};

TEST_CASE("Latest and expected_version still see existing keys after partitions are added",
          "[scenario]") {
  GrowingLog world(AnyWorld());
  const int keys = GENERATE(3, 300);
  for (int i = 0; i < keys; ++i) world.Append({.key = std::to_string(i), .value = "taken"});
  CHECK(world.Latest("0").value == "taken");
  world.Grow(GENERATE(3, 4, 16));
  if (GENERATE(false, true)) world.Reopen();
  Producer producer = *world.log.NewProducer();
  for (int i = 0; i < keys; ++i) {
    const std::string key = std::to_string(i);
    const Record latest = world.Latest(key);
    REQUIRE(latest.value == "taken");
    REQUIRE(latest.partition == PartitionForKey(key, 2));
    REQUIRE(world.History(key).size() == 1);
    const ProducerRecord claim = {.key = key, .value = "again", .expected_version = kNoValue};
    REQUIRE(ActualOffset(world.topic.Append(claim).status()) == latest.offset);
    REQUIRE(
        absl::IsAborted(world.log.Write(WriteBatch().ExpectVersion(world.topic, key, kNoValue))));
    REQUIRE(producer.Send(world.topic, claim).ok());
    REQUIRE(absl::IsAborted(producer.Flush()));
  }
  REQUIRE(
      producer.Send(world.topic, {.key = "new", .value = "v", .expected_version = kNoRecord}).ok());
  CHECK(producer.Flush().ok());
  CHECK(world.Latest("new").value == "v");
}

TEST_CASE("partitions are added to a compacted topic with records only by force", "[scenario]") {
  GrowingLog world(GENERATE(World::kMemoryLog, World::kDirectory));
  REQUIRE(world.log.AlterTopic("t", {.partitions = 3}).ok());
  REQUIRE(world.topic.Append({.key = "k", .value = "v"}).ok());
  const absl::Status refused = world.log.AlterTopic("t", {.partitions = 4});
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK_THAT(refused.ToString(), Catch::Contains("'force'"));
  CHECK(world.topic.partitions() == 3);
  CHECK(world.log.AlterTopic("t", {.partitions = 3, .batch_bytes = 4096}).ok());
  CHECK(world.log.AlterTopic("t", {.partitions = 4}, {.force = true}).ok());
  CHECK(world.topic.partitions() == 4);

  REQUIRE(world.log.OpenTopic("plain")->Append({.key = "k", .value = "v"}).ok());
  const TopicOptions both = {.partitions = 2, .cleanup_policy = CleanupPolicy::kCompact};
  CHECK(ReasonOf(world.log.AlterTopic("plain", both)) == ErrorReason::kInvalidOption);
}

TEST_CASE("key lookups work in a topic that gained partitions before key_index was enabled",
          "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t");
  for (int i = 0; i < 20; ++i) REQUIRE(topic.Append({.key = std::to_string(i), .value = "v"}).ok());
  if (GENERATE(false, true)) {
    REQUIRE(log.AlterTopic("t", {.partitions = 5, .key_index = true}).ok());
  } else {
    REQUIRE(log.AlterTopic("t", {.partitions = 5}).ok());
    REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  }
  Log reader = OpenLog({.directory = place.directory(), .open_mode = OpenMode::kReadOnly});
  for (const Topic& each : {topic, *reader.OpenTopic("t")}) {
    for (int i = 0; i < 20; ++i) CHECK(each.Latest(std::to_string(i))->offset == i);
  }
}

TEST_CASE("a key's history continues in its new partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2});
  world.Append({.key = KeyIn({0, 0}), .value = "other"});
  const int64_t old_version = world.Append({.key = key, .value = "a"});
  world.Grow(3);
  const int64_t version = world.Append({.key = key, .value = "b", .expected_version = old_version});
  REQUIRE(version < old_version);
  if (GENERATE(false, true)) world.Reopen();
  CHECK(world.Latest(key).value == "b");
  CHECK(world.History(key) == Values{"a@0", "b@2"});
  CHECK(world.History(key, old_version + 1) == Values{"b@2"});
  CHECK(world.History(key, version + 1).empty());
  ConsumerRecords records;
  CHECK(ReasonOf(world.topic.History(key, 7, &records)) == ErrorReason::kAmbiguousKey);
  const ProducerRecord stale = {.key = key, .value = "lost", .expected_version = old_version};
  CHECK(ReasonOf(world.topic.Append(stale).status()) == ErrorReason::kConflict);

  // An append without a condition brings the key to the same offset in both partitions.
  REQUIRE(world.Append({.key = key, .value = "c"}) == old_version);
  CHECK(ReasonOf(world.topic.Append(stale).status()) == ErrorReason::kAmbiguousKey);
  world.Append({.key = key, .value = "d", .expected_offset = old_version + 1});
  world.Append({.key = key, .value = "e", .expected_version = old_version + 1});
}

TEST_CASE("Latest is correct for a key that adding partitions moves away and then back again",
          "[scenario]") {
  GrowingLog world(World::kMemoryFileSystem);
  const std::string key = KeyIn({0, 1, 0});
  const absl::Duration skew = GENERATE(absl::Seconds(-1), absl::ZeroDuration(), absl::Seconds(1));
  const bool has_two_epochs = GENERATE(false, true);
  world.Append({.key = key, .value = "old"});
  world.Grow(3);
  if (has_two_epochs) world.Reopen();
  world.Append({.key = key, .value = "new", .timestamp = world.clock.Now() + skew});
  world.Grow(4);
  CHECK(world.Latest(key).value == "new");
  CHECK(world.History(key) == Values{"old@0", "new@1"});
  world.Reopen();
  CHECK(world.Latest(key).value == "new");
  CHECK(world.History(key) == Values{"old@0", "new@1"});
  world.Append({.key = key, .value = "newest"});
  CHECK(world.Latest(key).value == "newest");
}

TEST_CASE("Latest finds a key whose partition changed, even if it is the only such key",
          "[scenario]") {
  GrowingLog world(World::kMemoryFileSystem);
  for (int i = 0; i < 1000; ++i) {
    const std::string key = "stays-" + std::to_string(i);
    if (PartitionForKey(key, 2) == PartitionForKey(key, 3)) world.Append({.key = key, .value = ""});
  }
  const std::string key = KeyIn({0, 2});
  world.Append({.key = key, .value = "moved"});
  world.Grow(3);
  REQUIRE(world.log.AlterTopic("t", {.configs = {{"segment.ms", "60000"}}}).ok());
  world.Reopen();
  CHECK(world.Latest(key).value == "moved");
  const TopicDescription description = *world.log.DescribeTopic("t");
  for (const auto& [name, text] : description.options.configs) {
    CHECK(!name.starts_with("kafka."));
  }
}

TEST_CASE("compaction keeps a tombstone while another partition has a value for its key",
          "[scenario][not-leader]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2});
  const std::string new_key = KeyIn({1, 2});
  const auto compact = [&] {
    for (int i = 0; i < 3; ++i) {
      world.clock.Advance(absl::Hours(2));
      REQUIRE(world.topic.Compact().ok());
    }
  };
  world.Append({.key = key, .value = "deleted"});
  world.Grow(3);
  world.Append({.key = key});
  world.Append({.key = new_key});
  world.Reopen();
  compact();
  CHECK(world.Latest(key).value == std::nullopt);
  CHECK(world.Latest(new_key).offset == kNoValue);
  // The kept tombstone does not make compaction run continuously.
  for (int i = 0; i < 20; ++i) {
    world.clock.Advance(absl::Milliseconds(100));
    REQUIRE(world.log.RunMaintenance().ok());
  }
  CHECK(world.log.UntilMaintenance() > absl::Milliseconds(100));

  world.Append({.key = key, .partition = 0});
  compact();
  CHECK(world.Latest(key).offset == kNoValue);
}

TEST_CASE("DeleteRecords never exposes a key's older value in another partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  // Neither limit is reached, so neither explains the deletion.
  const TopicOptions retained = {.configs = {{"cleanup.policy", "compact,delete"},
                                             {"retention.bytes", "1000000000000"},
                                             {"retention.ms", "3600000"}}};
  REQUIRE(world.log.AlterTopic("t", retained).ok());
  const std::string key = KeyIn({0, 2});
  const std::string unmoved = KeyIn({0, 0});
  const bool has_outdated_count = GENERATE(false, true);
  if (has_outdated_count) world.Grow(3);
  const int64_t old_version = world.Append(
      {.key = key, .value = "old", .timestamp = absl::FromUnixSeconds(1), .partition = 0});
  world.Append({.key = unmoved, .value = "kept"});
  if (!has_outdated_count) world.Grow(3);
  REQUIRE(world.topic.DeleteRecords(2, world.Append({.key = key, .value = "new"}) + 1).ok());
  if (GENERATE(false, true)) world.Reopen();
  ConsumerRecords records;
  const ProducerRecord stale = {.key = key, .value = "v", .expected_version = old_version};
  CHECK(ReasonOf(world.topic.Latest(key).status()) == ErrorReason::kAmbiguousKey);
  CHECK(ReasonOf(world.topic.History(key, 0, &records)) == ErrorReason::kAmbiguousKey);
  CHECK(ReasonOf(world.topic.Append(stale).status()) == ErrorReason::kAmbiguousKey);
  CHECK(world.Latest(unmoved).value == "kept");

  world.Append({.key = key, .value = "current"});
  CHECK(world.Latest(key).value == "current");
  REQUIRE(world.topic.DeleteRecords(0, old_version + 1).ok());
  CHECK(world.History(key) == Values{"current@2"});
}

TEST_CASE("retention never exposes a key's older value in another partition", "[scenario]") {
  GrowingLog world(World::kMemoryFileSystem);
  const std::string key = KeyIn({0, 2});
  const std::string unmoved = KeyIn({0, 0});
  const TopicOptions retained = {
      .configs = {{"cleanup.policy", "compact,delete"}, {"retention.ms", "36000000"}}};
  REQUIRE(world.log.AlterTopic("t", retained).ok());
  world.Append({.key = key, .value = "old"});
  world.Grow(3);
  world.Append({.key = key, .value = "new"});
  // Recent records keep the segment of the old value.
  for (int hour = 0; hour < 30 && world.topic.GetWatermarks(2)->log_start_offset == 0; ++hour) {
    world.Append({.key = unmoved, .value = "recent"});
    world.clock.Advance(absl::Hours(1));
    REQUIRE(world.log.RunMaintenance().ok());
  }
  REQUIRE(world.topic.GetWatermarks(2)->log_start_offset == 1);
  REQUIRE(world.topic.GetWatermarks(0)->log_start_offset == 0);
  CHECK(world.Latest(key).offset == kNoValue);
  CHECK(world.History(key).empty());
  world.Append({.key = key, .value = "again", .expected_version = kNoRecord});
  CHECK(world.History(key) == Values{"again@2"});
}

TEST_CASE("only one conditional append claims a key while partitions are being added",
          "[scenario]") {
  constexpr int kKeys = 3000;
  GrowingLog world(World::kMemoryLog);
  std::atomic<int> claimed{0};
  const auto claim = [&] {
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i);
      if (world.topic.Append({.key = key, .value = "v", .expected_version = kNoRecord}).ok()) {
        ++claimed;
      }
    }
  };
  std::thread first(claim);
  std::thread second(claim);
  absl::Status grown;
  for (int32_t count = 3; count < 30; ++count) {
    grown.Update(world.log.AlterTopic("t", {.partitions = count}, {.force = true}));
    std::this_thread::yield();
  }
  first.join();
  second.join();
  CHECK(grown.ok());
  CHECK(claimed == kKeys);
}

TEST_CASE("History does not apply an offset of deleted records to the key's new partition",
          "[scenario]") {
  GrowingLog world(AnyWorld());
  REQUIRE(world.log.AlterTopic("t", {.configs = {{"cleanup.policy", "compact,delete"}}}).ok());
  const std::string key = KeyIn({0, 2});
  for (int i = 0; i < 10; ++i) world.Append({.key = key, .value = "in the snapshot"});
  world.Grow(3);
  world.Append({.key = key, .value = "new"});
  REQUIRE(world.History(key, 10) == Values{"new@2"});
  REQUIRE(world.topic.DeleteRecords(0, 10).ok());
  ConsumerRecords records;
  CHECK(ReasonOf(world.topic.History(key, 10, &records)) == ErrorReason::kAmbiguousKey);
  CHECK(world.History(key) == Values{"new@2"});
  CHECK(world.History(key, 1).empty());
}

TEST_CASE("retention.bytes never exposes a key's older value in another partition", "[scenario]") {
  GrowingLog world(World::kMemoryFileSystem);
  const TopicOptions retained = {.configs = {{"cleanup.policy", "compact,delete"},
                                             {"min.compaction.lag.ms", "360000000"},
                                             {"retention.bytes", "200000"},
                                             {"segment.bytes", "65536"}}};
  REQUIRE(world.log.AlterTopic("t", retained).ok());
  const std::string key = KeyIn({0, 2});
  world.Append({.key = key, .value = "old"});
  world.Grow(3);
  world.Append({.key = key, .value = "new"});
  const std::string other = KeyIn({1, 2});
  for (int i = 0; i < 50; ++i) world.Append({.key = other, .value = std::string(20'000, 'v')});
  for (int i = 0; i < 3; ++i) {
    world.clock.Advance(absl::Minutes(10));
    REQUIRE(world.log.RunMaintenance().ok());
  }
  REQUIRE(world.topic.GetWatermarks(2)->log_start_offset > 0);
  CHECK(world.Latest(key).offset == kNoValue);
}

TEST_CASE("conditional appends skip offsets that the key has in a former partition",
          "[scenario][not-leader]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2});
  const std::string other = KeyIn({1, 2});
  for (int i = 0; i < 5; ++i) world.Append({.key = key, .value = "old"});
  for (int i = 0; i < 12; ++i) world.Append({.key = other, .value = "old"});
  world.Grow(3);
  const ProducerRecord first = {.key = key, .value = "a", .expected_version = 4};
  REQUIRE(world.Append(first) == 5);
  CHECK(ReasonOf(world.topic.Append(first).status()) == ErrorReason::kConflict);
  // Only the last record of a key becomes its version.
  REQUIRE(world.log
              .Write(WriteBatch()
                         .Append(world.topic, {.key = key, .value = "b", .expected_version = 5})
                         .Append(world.topic, {.key = other, .value = "c", .expected_version = 11})
                         .Append(world.topic, {.key = other, .value = "d"}))
              .ok());
  world.Reopen();
  CHECK(world.Latest(other).offset == 12);
  CHECK(ReadTopic(&world.log, "t").size() == 21);
  REQUIRE(world.topic.Compact().ok());
  world.Append({.key = other, .value = "e", .expected_version = 12});
  CHECK(world.History(key) == Values{"old@0", "b@2"});
}

TEST_CASE("a write with ExpectVersion skips an offset that the key has in a former partition",
          "[scenario][not-leader]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2});
  world.Append({.key = key, .value = "old"});
  world.Grow(3);
  WriteBatch batch;
  batch.ExpectVersion(world.topic, key, 0).Append(world.topic, {.key = key, .value = "new"});
  REQUIRE(world.log.Write(batch).ok());
  CHECK(world.Latest(key).offset == 1);
  CHECK(ReasonOf(world.log.Write(batch)) == ErrorReason::kConflict);
}

// A leader skips no offsets, so it rejects the version as ambiguous.
TEST_CASE("a version from a key's former partition is accepted only once", "[scenario]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2});
  const int64_t version = world.Append({.key = key, .value = "old"});
  world.Grow(3);
  world.Append({.key = key, .value = "first", .expected_version = version});
  const auto stale = world.topic.Append({.key = key, .value = "lost", .expected_version = version});
  const ErrorReason reason = ReasonOf(stale.status());
  CHECK((reason == ErrorReason::kConflict || reason == ErrorReason::kAmbiguousKey));
  CHECK(world.Latest(key).value == "first");
}

TEST_CASE("key lookups find a key that was written to the wrong partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0});
  // Correctly placed older keys hide the misplaced one from sampling.
  for (int i = 0; i < 300; ++i) world.Append({.key = std::to_string(i), .value = "v"});
  const int64_t version = world.Append({.key = key, .value = "misplaced", .partition = 1});
  if (GENERATE(false, true)) world.Reopen();
  CHECK(world.Latest(key).value == "misplaced");
  CHECK(world.Latest(key).partition == 1);
  const ProducerRecord claim = {.key = key, .value = "mine", .expected_version = kNoValue};
  CHECK(ActualOffset(world.topic.Append(claim).status()) == version);
  const ProducerRecord update = {.key = key, .value = "updated", .expected_version = version};
  world.clock.Advance(absl::Milliseconds(1));
  world.Append(update);
  CHECK(ReasonOf(world.topic.Append(update).status()) == ErrorReason::kConflict);
  CHECK(world.History(key) == Values{"misplaced@1", "updated@0"});

  world.Append({.key = key});
  world.clock.Advance(absl::Hours(1));
  for (int i = 0; i < 2; ++i) REQUIRE(world.topic.Compact().ok());
  CHECK_FALSE(world.Latest(key).value.has_value());
}

TEST_CASE("a newer record in the wrong partition prevents stale reads and lost updates",
          "[scenario]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({GENERATE(0, 1)});
  const int64_t version = world.Append({.key = key, .value = "stale"});
  world.clock.Advance(absl::Seconds(GENERATE(0, 1)));
  world.Append({.key = key, .value = "newer", .partition = 1 - PartitionForKey(key, 2)});
  const absl::Status latest = world.topic.Latest(key).status();
  CHECK(ReasonOf(latest) == ErrorReason::kAmbiguousKey);
  CHECK(latest.message().find("murmur2_random") != std::string::npos);
  CHECK(ReasonOf(world.topic.Append({.key = key, .value = "lost", .expected_version = version})
                     .status()) == ErrorReason::kAmbiguousKey);
  world.clock.Advance(absl::Milliseconds(1));
  const int64_t repaired = world.Append({.key = key, .value = "repaired"});
  CHECK(world.Latest(key).value == "repaired");
  world.Append({.key = key, .value = "next", .expected_version = repaired});
}

TEST_CASE("expected_version detects a pending record in the wrong partition", "[scenario][once]") {
  GrowingLog world(World::kDirectory);
  REQUIRE(world.log.AlterTopic("t", {.linger = absl::Seconds(1)}).ok());
  const std::string key = KeyIn({0});
  const int64_t version =
      GENERATE(false, true) ? world.Append({.key = key, .value = "v"}) : kNoValue;
  Producer producer = *world.log.NewProducer();
  REQUIRE(producer.Send(world.topic, {.key = key, .value = "pending", .partition = 1}).ok());
  REQUIRE(world.topic.GetWatermarks(1)->high_watermark == 0);
  world.clock.Advance(absl::Milliseconds(1));
  const auto lost = world.topic.Append({.key = key, .value = "lost", .expected_version = version});
  CHECK(ReasonOf(lost.status()) ==
        (version == kNoValue ? ErrorReason::kConflict : ErrorReason::kAmbiguousKey));
}

TEST_CASE("deleting records never exposes an older value in the wrong partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  const int32_t home = GENERATE(0, 1);
  const std::string key = KeyIn({home});
  world.Append({.key = key, .value = "old", .partition = 1 - home});
  world.clock.Advance(absl::Seconds(1));
  const int64_t newer = world.Append({.key = key, .value = "new"});
  world.Append({.key = "other", .value = "v", .partition = home});
  REQUIRE(world.topic.DeleteRecords(home, newer + 1).ok());
  CHECK(ReasonOf(world.topic.Latest(key).status()) == ErrorReason::kAmbiguousKey);
  // This record is newer than everything that was deleted.
  world.clock.Advance(absl::Seconds(1));
  world.Append({.key = key, .value = "newest", .partition = 1 - home});
  CHECK(world.Latest(key).value == "newest");
}

TEST_CASE("a history that returns to a partition is grouped by its records' partitions",
          "[scenario]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2, 0});
  world.Append({.key = key, .value = "a"});
  world.Grow(3);
  world.Append({.key = key, .value = "b"});
  world.Grow(4);
  for (const char* value : {"c", "d"}) world.Append({.key = key, .value = value});
  ConsumerRecords records;
  REQUIRE(world.topic.History(key, 0, &records).ok());
  std::vector<std::size_t> sizes;
  for (const auto& run : records.partitions()) sizes.push_back(run.size());
  CHECK(sizes == std::vector<std::size_t>{1, 1, 2});
}

TEST_CASE("a conditional append skips any number of colliding offsets", "[scenario][once]") {
  GrowingLog world(World::kMemoryFileSystem);
  const std::string key = KeyIn({0, 2});
  for (int i = 0; i < 1500; ++i) world.Append({.key = key, .value = "old"});
  world.Grow(3);
  int64_t version = 1499;
  if (GENERATE(false, true)) {
    const ProducerRecord update = {.key = key, .value = "v", .expected_version = 0};
    REQUIRE(world.Append({.key = key, .value = "collides"}) == 0);
    REQUIRE(ReasonOf(world.topic.Append(update).status()) == ErrorReason::kAmbiguousKey);
    version = world.Append({.key = key, .value = "remedy"});
  }
  CHECK(world.Append({.key = key, .value = "new", .expected_version = version}) >= 1500);
}

TEST_CASE(
    "a conditional append that was routed before partitions were added skips colliding offsets",
    "[scenario][not-leader]") {
  GrowingLog world(AnyWorld());
  const std::string key = KeyIn({0, 2, 0});
  world.Append({.key = key, .value = "a"});
  world.Grow(3);
  // The partitioner runs before the version check, like the built-in one.
  const auto outdated = [&](std::string_view, const ProducerRecord& record, int32_t partitions) {
    world.Grow(4);
    return PartitionForKey(record.key.view(), partitions);
  };
  Producer producer = *world.log.NewProducer({.partitioner = outdated});
  REQUIRE(producer.Send(world.topic, {.key = key, .value = "b", .expected_version = 0}).ok());
  REQUIRE(producer.Flush().ok());
  const Record latest = world.Latest(key);
  CHECK(latest.partition == 2);
  world.Append({.key = key, .value = "c", .expected_version = latest.offset});
}

TEST_CASE("a version from Latest is valid for an append that names the key's partition",
          "[scenario][not-leader]") {
  GrowingLog world(AnyWorld());
  const int32_t home = GENERATE(0, 1);
  const std::string key = KeyIn({home});
  world.Append({.key = key, .value = "misplaced", .partition = 1 - home});
  world.clock.Advance(absl::Seconds(1));
  const ProducerRecord update = {
      .key = key, .value = "v", .partition = home, .expected_version = world.Latest(key).offset};
  world.Append(update);
  CHECK(ReasonOf(world.topic.Append(update).status()) == ErrorReason::kConflict);
}

TEST_CASE("a custom partitioner can use one key independently in each partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  const auto by_value = [](std::string_view, const ProducerRecord& record, int32_t) {
    return record.value.view() == "0" ? 0 : 1;
  };
  Producer producer = *world.log.NewProducer({.partitioner = by_value});
  const std::string key = KeyIn({GENERATE(0, 1)});
  for (const char* tenant : {"0", "1"}) {
    REQUIRE(producer.Send(world.topic, {.key = key, .value = tenant, .expected_version = kNoValue})
                .ok());
    CHECK(producer.Flush().ok());
  }
}

TEST_CASE("retention.bytes never hides a key's only record in the wrong partition", "[scenario]") {
  GrowingLog world(World::kMemoryFileSystem);
  const TopicOptions small = {.retention_bytes = 1 << 20,
                              .cleanup_policy = CleanupPolicy::kCompactAndDelete};
  REQUIRE(world.log.AlterTopic("t", small).ok());
  const std::string key = KeyIn({0});
  REQUIRE(
      world.topic.DeleteRecords(0, world.Append({.key = "other", .value = "v", .partition = 0}) + 1)
          .ok());
  world.Append({.key = key, .value = "only", .partition = 1});
  CHECK_FALSE(world.topic.Append({.key = key, .value = "v", .expected_version = kNoValue}).ok());
}

TEST_CASE("an application can use one key independently in each partition", "[scenario]") {
  GrowingLog world(AnyWorld());
  const int32_t home = GENERATE(0, 1);
  const std::string key = KeyIn({home});
  for (const int64_t version : {kNoValue, int64_t{0}}) {
    for (const int32_t partition : {0, 1}) {
      world.clock.Advance(absl::Seconds(1));
      world.Append({.key = key,
                    .value = std::to_string(partition),
                    .partition = partition,
                    .expected_version = version});
    }
  }
  // Copies of one value in all partitions are not ambiguous.
  for (const int32_t partition : {0, 1})
    world.Append({.key = key, .value = "copy", .partition = partition});
  CHECK(world.Latest(key).partition == home);
}

TEST_CASE("concurrent conditional increments all succeed after partitions are added",
          "[scenario][not-leader]") {
  GrowingLog world(World::kMemoryFileSystem);
  constexpr int kKeys = 12;
  constexpr int kRounds = 20;
  std::atomic<int> errors{0};
  const auto increment_all = [&] {
    for (int i = 0; i < kKeys * kRounds;) {
      const std::string key = std::to_string(i % kKeys);
      const auto latest = world.topic.Latest(key);
      absl::Status status = latest.status();
      if (status.ok()) {
        const std::string value = std::to_string(std::stoi(latest->value.value_or("0")) + 1);
        status =
            world.topic.Append({.key = key, .value = value, .expected_version = latest->offset})
                .status();
      }
      if (ReasonOf(status) == ErrorReason::kConflict) continue;
      if (!status.ok()) ++errors;
      ++i;
    }
  };
  for (const int32_t partitions : {3, 5, 8, 9}) {
    std::thread second(increment_all);
    increment_all();
    second.join();
    world.Grow(partitions);
  }
  CHECK(errors == 0);
  for (int i = 0; i < kKeys; ++i) {
    CHECK(world.Latest(std::to_string(i)).value == std::to_string(4 * 2 * kRounds));
  }
}

}  // namespace
}  // namespace eventlog::test
