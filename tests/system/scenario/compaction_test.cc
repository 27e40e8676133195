// Tests of compacted topics, which keep the newest record of each key at its original offset.
#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Configs = std::vector<std::pair<std::string, std::string>>;

struct Kept {
  int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const Kept&, const Kept&) = default;
};
std::ostream& operator<<(std::ostream& out, const Kept& kept) {
  return out << kept.offset << " " << kept.key << "=" << kept.value.value_or("-");
}

// A compacted topic "t" with small segments and a manual clock. Tracks all appended records.
class CompactedLog {
 public:
  explicit CompactedLog(World world, Configs configs = {}) : place(world), configs_(configs) {
    Open();
  }
  void Open() {
    log = Log();
    LogOptions options = place.options();
    options.clock = &clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kCompacted) freed_bytes += event.bytes;
    };
    log = OpenLog(std::move(options));
    auto opened = Must(log.OpenTopic("t", {.segment_bytes = 64 << 10,
                                           .batch_bytes = 1 << 10,
                                           .configs = configs_,
                                           .cleanup_policy = CleanupPolicy::kCompact}));
    topic = std::move(opened);
  }
  void Append(const std::string& key, std::optional<std::string> value) {
    ProducerRecord record = {.key = key};
    if (value.has_value()) record.value = *value;
    const auto appended = Must(topic.Append(record));
    all.push_back({appended.offset, key, std::move(value)});
  }
  // Appends records with random keys. About one in ten is a tombstone.
  void AppendMany(int count, unsigned keys) {
    for (int i = 0; i < count; ++i) {
      const std::string key = std::to_string(random_() % keys);
      std::string value = std::to_string(i) + std::string(random_() % 100, 'x');
      random_() % 10 == 0 ? Append(key, std::nullopt) : Append(key, std::move(value));
    }
  }
  void Compact() {
    const absl::Status compacted = topic.Compact();
    INFO(compacted);
    REQUIRE(compacted.ok());
  }
  void Pass(absl::Duration time) {
    clock.Advance(time);
    // Compaction works in steps with pauses.
    for (int i = 0; i < 10'000 && log.UntilMaintenance() < absl::Seconds(1); ++i) {
      REQUIRE(log.RunMaintenance().ok());
      clock.Advance(log.UntilMaintenance() < absl::Seconds(1) ? log.UntilMaintenance()
                                                              : absl::ZeroDuration());
    }
    REQUIRE(log.RunMaintenance().ok());
  }
  std::vector<Kept> Read() {
    std::vector<Kept> read;
    auto consumer = Must(log.NewConsumer({.topics = {"t"}}));
    Drain(consumer, [&](const RecordView& record) {
      read.push_back(
          {record.offset(), std::string(record.key()),
           record.is_tombstone() ? std::nullopt : std::optional(std::string(record.value()))});
    });
    return read;
  }
  // Returns the records that compaction must keep.
  std::vector<Kept> Newest(bool with_tombstones = true) const {
    std::map<std::string, int64_t> newest;
    for (const Kept& record : all) newest[record.key] = record.offset;
    std::vector<Kept> left;
    for (const Kept& record : all) {
      if (newest[record.key] != record.offset) continue;
      if (with_tombstones || record.value.has_value()) left.push_back(record);
    }
    return left;
  }
  TopicDescription::Partition Description() { return log.DescribeTopic("t")->partitions[0]; }

  Place place;
  ManualClock clock;
  Log log;
  Topic topic;
  std::vector<Kept> all;
  int64_t freed_bytes = 0;

 private:
  const Configs configs_;
  std::mt19937 random_{7};
};

TEST_CASE("compaction keeps the newest record of each key at its original offset",
          "[scenario][promise:newest-of-key]") {
  CompactedLog world(AnyWorld());
  world.AppendMany(3000, 100);
  REQUIRE(world.Read() == world.all);
  const int64_t bytes = world.Description().bytes;
  world.Compact();
  CHECK(world.Read() == world.Newest());
  CHECK(world.Description().bytes < bytes / 5);
  CHECK(world.freed_bytes > bytes / 2);
  CHECK(world.Description().watermarks.log_start_offset == 0);
  CHECK(world.Description().watermarks.high_watermark == 3000);
  for (const Kept& kept : world.Newest()) {
    const auto latest = Must(world.topic.Latest(kept.key));
    CHECK(latest.offset == kept.offset);
    CHECK(latest.value == kept.value);
    ConsumerRecords history;
    REQUIRE(world.topic.History(kept.key, 0, &history).ok());
    REQUIRE(history.size() == 1);
    CHECK(history[0].offset() == kept.offset);
  }
  world.AppendMany(1000, 100);  // appends still work
  world.Compact();
  CHECK(world.Read() == world.Newest());
  if (!world.place.survives_close()) return;
  REQUIRE(world.log.Close().ok());
  world.Open();
  CHECK(world.Read() == world.Newest());
  world.AppendMany(500, 100);
  world.Compact();
  CHECK(world.Read() == world.Newest());
}

TEST_CASE("compaction removes a tombstone only after delete.retention.ms",
          "[scenario][promise:newest-of-key]") {
  CompactedLog world(AnyWorld(), {{"delete.retention.ms", "60000"}});
  world.AppendMany(2000, 50);
  world.Compact();
  CHECK(world.Read() == world.Newest());  // with tombstones
  world.clock.Advance(absl::Seconds(59));
  world.Compact();
  CHECK(world.Read() == world.Newest());
  world.clock.Advance(absl::Seconds(2));
  world.Compact();
  CHECK(world.Read() == world.Newest(/*with_tombstones=*/false));
  for (const Kept& kept : world.Newest()) {
    if (kept.value.has_value()) continue;
    CHECK(world.topic.Latest(kept.key)->offset == kNoValue);
    CHECK(world.topic.Append({.key = kept.key, .value = "new", .expected_version = kNoValue}).ok());
    break;
  }
}

TEST_CASE("compaction empties a topic in which every key has a tombstone", "[scenario]") {
  CompactedLog world(AnyWorld(), {{"delete.retention.ms", "0"}});
  world.AppendMany(500, 20);
  for (int key = 0; key < 20; ++key) world.Append(std::to_string(key), std::nullopt);
  CHECK(world.topic.Latest("3")->offset >= 500);
  world.Compact();
  world.Compact();  // the first pass only starts the tombstones' retention
  CHECK(world.Read().empty());
  CHECK(world.topic.Latest("3")->offset == kNoValue);
  CHECK(world.Description().watermarks.high_watermark == 520);
}

TEST_CASE("maintenance compacts a topic automatically once enough of it is dirty", "[scenario]") {
  CompactedLog world(AnyWorld());
  world.AppendMany(5000, 20);
  world.Pass(absl::Minutes(10));
  const std::vector<Kept> read = world.Read();
  CHECK(read.size() < 2500);
  const std::vector<Kept> newest = world.Newest();
  CHECK(std::includes(read.begin(), read.end(), newest.begin(), newest.end(),
                      [](const Kept& a, const Kept& b) { return a.offset < b.offset; }));
  CHECK(world.Description().compaction.error.ok());
  CHECK(world.Description().compaction.ended > absl::InfinitePast());
  CHECK(world.Description().compaction.records_removed > 0);
}

TEST_CASE("compaction keeps records that are younger than min.compaction.lag.ms",
          "[scenario][not-leader]") {
  CompactedLog world(AnyWorld(), {{"min.compaction.lag.ms", "3600000"}});
  world.AppendMany(5000, 20);
  world.Pass(absl::Minutes(50));
  CHECK(world.Read() == world.all);
  world.Pass(absl::Minutes(20));
  CHECK(world.Read().size() < 2500);
}

TEST_CASE("a consumer reads the newest record of each key even if compaction runs mid-read",
          "[scenario][promise:newest-of-key]") {
  CompactedLog world(AnyWorld());
  world.AppendMany(3000, 100);
  Consumer consumer = *world.log.NewConsumer({.topics = {"t"}, .max_poll_records = 100});
  std::map<std::string, std::optional<std::string>> state;
  ConsumerRecords records;
  int polls = 0;
  do {
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
    for (const RecordView& record : records) {
      state[std::string(record.key())] =
          record.is_tombstone() ? std::nullopt : std::optional(std::string(record.value()));
    }
    if (++polls == 5) world.Compact();
  } while (!records.caught_up());
  for (const Kept& kept : world.Newest()) CHECK(state[kept.key] == kept.value);
}

TEST_CASE("Close makes a concurrent Compact call return kClosed", "[scenario]") {
  CompactedLog world(AnyWorld());
  world.AppendMany(3000, 100);
  std::vector<absl::Status> ended;
  std::thread compacting([&] {
    do ended.push_back(world.topic.Compact());
    while (ended.back().ok());
  });
  CHECK(world.log.Close().ok());
  compacting.join();
  CHECK(ReasonOf(ended.back()) == ErrorReason::kClosed);
}

TEST_CASE("Compact fails for a topic that is not compacted", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const absl::Status refused = log.OpenTopic("t")->Compact();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
}

}  // namespace
}  // namespace eventlog::test
