// Tests clocks and timestamps that jump, both between opens and while a log is open. Their effect
// on retention is tested in tests/system/scenario/retention_test.cc.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kYear = absl::Hours(365 * 24);

// A log with a topic "t" of small segments, which can be killed, and whose clock can jump.
struct JumpingLog {
  explicit JumpingLog(TopicOptions options) : topic_options(std::move(options)) { Open(); }

  void Open() {
    topic = Topic();
    log = Log();
    auto opened = Must(Log::Open({.directory = "log", .clock = &clock, .file_system = disk.get()}));
    log = std::move(opened);
    auto made = Must(log.OpenTopic("t", topic_options));
    topic = std::move(made);
  }
  void Reopen(bool killed) {
    if (killed) {
      auto left = disk->AfterKill();
      topic = Topic();
      log = Log();
      disk = std::move(left);
    } else {
      REQUIRE(log.Close().ok());
    }
    Open();
  }
  void Jump(absl::Duration by) { clock.SetWall(clock.Now() + by); }
  void Append(int count, std::optional<absl::Time> timestamp = {}) {
    for (int i = 0; i < count; ++i) {
      const auto appended =
          Must(topic.Append({.value = std::string(8'000, 'v'), .timestamp = timestamp}));
      timestamps.push_back(appended.timestamp);
    }
  }
  void Maintain(absl::Duration later) {
    clock.Advance(later);
    REQUIRE(log.RunMaintenance().ok());
  }
  int64_t start() { return topic.GetWatermarks(0)->log_start_offset; }
  int64_t end() { return topic.GetWatermarks(0)->high_watermark; }

  // Checks the offset lookup for every record's timestamp, and for 1 ms before and after it.
  void CheckLookups() {
    std::vector<absl::Time> asked = {absl::FromUnixMillis(INT64_MIN), absl::UnixEpoch(),
                                     absl::FromUnixMillis(INT64_MAX)};
    for (const absl::Time at : timestamps) {
      asked.insert(asked.end(), {at - absl::Milliseconds(1), at, at + absl::Milliseconds(1)});
    }
    for (const absl::Time at : asked) {
      const auto first = std::find_if(timestamps.begin() + start(), timestamps.end(),
                                      [at](absl::Time time) { return time >= at; });
      const auto found = topic.ListOffsets(OffsetSpec::ForTimestamp(at));
      INFO(at);
      REQUIRE(found.ok());
      CHECK(found->at(0).offset == first - timestamps.begin());
    }
  }

  std::unique_ptr<SimulatedDisk> disk = std::make_unique<SimulatedDisk>();
  ManualClock clock;
  TopicOptions topic_options;
  Log log;
  Topic topic;
  std::vector<absl::Time> timestamps;  // indexed by offset
};

TEST_CASE("offset lookup by timestamp is correct after clock jumps and extreme timestamps",
          "[crash]") {
  JumpingLog log({.segment_bytes = 64 << 10, .batch_bytes = 16 << 10});
  const bool killed = GENERATE(true, false);
  for (const absl::Duration jump : {-kYear, 10 * kYear, -30 * kYear, 12 * kYear, 7000 * kYear}) {
    log.Append(5);
    log.Jump(jump);
    log.Append(5);
    log.Append(1, absl::FromUnixMillis(INT64_MAX - 1));
    log.Append(1, absl::FromUnixMillis(0));
    log.CheckLookups();
    log.Reopen(killed);
    log.CheckLookups();
  }
  CHECK(log.end() == 60);
  CHECK(log.start() == 0);
}

TEST_CASE("retention deletes nothing early if the clock is set back between opens", "[crash]") {
  JumpingLog log({.retention = absl::Hours(1), .segment_bytes = 64 << 10});
  const bool killed = GENERATE(true, false);
  log.Append(20);
  log.Maintain(absl::Minutes(30));
  log.Jump(-kYear);
  log.Reopen(killed);
  log.Append(20);
  for (const int minutes : {40, 50, 60, 70, 80}) {  // the age of the first 20 records
    log.Maintain(absl::Minutes(10));
    CHECK(log.start() <= (minutes < 60 ? 0 : 20));
  }
  log.Maintain(absl::Minutes(30));
  CHECK(log.start() == 40);  // deleted on time, not a year late
}

TEST_CASE("a log opened with the clock years ahead keeps its records and keeps working",
          "[crash]") {
  JumpingLog log({.retention = absl::Hours(1), .segment_bytes = 64 << 10});
  const bool killed = GENERATE(true, false);
  log.Append(20);
  if (!killed) REQUIRE(log.log.Close().ok());
  log.Jump(10 * kYear);
  killed ? log.Reopen(killed) : log.Open();
  log.Maintain(absl::Minutes(5));
  CHECK(log.start() == 0);
  log.Append(3);
  log.Maintain(absl::Minutes(30));
  CHECK(log.end() == 23);
  CHECK(log.start() == 0);
  log.CheckLookups();
  log.Jump(-10 * kYear);
  log.Reopen(killed);
  log.Maintain(absl::Minutes(29));
  CHECK(log.start() <= 20);
  CHECK(log.end() == 23);
}

TEST_CASE("committed offsets and checkpoints are unaffected by clock jumps", "[crash]") {
  JumpingLog log({});
  const bool killed = GENERATE(true, false);
  for (const absl::Duration jump : {10 * kYear, -11 * kYear, -40 * kYear, 8000 * kYear}) {
    log.Append(2);
    auto consumer = Must(log.log.NewConsumer({.group = "g", .topics = {"t"}}));
    ConsumerRecords records;
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
    CHECK(records.size() == 2);
    log.Jump(jump);
    REQUIRE(consumer.Commit().ok());
    log.Maintain(absl::Minutes(2));
    REQUIRE(consumer.Close().ok());
    log.Reopen(killed);
    const auto committed = Must(log.log.CommittedOffsets("g"));
    REQUIRE(committed.size() == 1);
    CHECK(committed.at(0).offset == log.end());
  }
}

}  // namespace
}  // namespace eventlog::test
