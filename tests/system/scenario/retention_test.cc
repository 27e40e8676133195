// Tests which records retention and DeleteRecords delete, when they do so, and what consumers see.
#include <filesystem>
#include <string>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kOneDay = absl::Hours(24);
constexpr absl::Duration kTenYears = absl::Hours(10 * 365 * 24);

// A log with one topic "t" and a manual clock.
class RetentionLog {
 public:
  RetentionLog(World world, TopicOptions topic_options)
      : place(world), world_(world), topic_options_(std::move(topic_options)) {
    Open();
  }
  void Open() {
    log = Log();
    LogOptions options = place.options();
    options.clock = &clock;
    options.tuning.trust_clock = trust_clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kRetained) retained_bytes += event.bytes;
      if (event.kind == LogEvent::Kind::kUnreadDeleted) ++unread_deleted;
    };
    if (world_ == World::kMemoryFileSystem) options.file_system = &disk;
    auto opened = Must(Log::Open(options));
    log = std::move(opened);
    auto made = Must(log.OpenTopic("t", topic_options_));
    topic = std::move(made);
  }
  void Reopen() {
    REQUIRE(log.Close().ok());
    Open();
  }
  // Sets the wall clock while the log is closed.
  void ReopenAfterStep(absl::Duration step) {
    REQUIRE(log.Close().ok());
    clock.SetWall(clock.Now() + step);
    Open();
  }
  void Append(int count, std::size_t bytes = 10, std::optional<absl::Time> timestamp = {}) {
    for (int i = 0; i < count; ++i) {
      REQUIRE(topic.Append({.value = std::string(bytes, 'v'), .timestamp = timestamp}).ok());
    }
  }
  // Advances the clock and runs maintenance, which seals old batches, makes checkpoints and applies
  // retention.
  void Pass(absl::Duration time) {
    clock.Advance(time);
    const absl::Status maintained = log.RunMaintenance();
    INFO(maintained);
    REQUIRE(maintained.ok());
  }
  Watermarks Marks() { return Must(topic.GetWatermarks(0)); }
  int64_t start() { return Marks().log_start_offset; }
  int64_t end() { return Marks().high_watermark; }
  int64_t bytes() { return log.DescribeTopic("t")->partitions[0].bytes; }
  std::vector<int64_t> Offsets() {
    std::vector<int64_t> offsets;
    auto consumer = Must(log.NewConsumer({.topics = {"t"}}));
    Drain(consumer, [&](const RecordView& record) { offsets.push_back(record.offset()); });
    return offsets;
  }

  Place place;
  ManualClock clock;
  FaultFileSystem disk{place.file_system()};  // used only with World::kMemoryFileSystem
  Log log;
  Topic topic;
  int64_t retained_bytes = 0;
  int unread_deleted = 0;
  bool trust_clock = false;

 private:
  const World world_;
  const TopicOptions topic_options_;
};

std::vector<int64_t> Range(int64_t from, int64_t to) {
  std::vector<int64_t> range;
  for (int64_t at = from; at < to; ++at) range.push_back(at);
  return range;
}

TEST_CASE("retention deletes expired records without resetting offsets", "[scenario]") {
  RetentionLog world(AnyWorld(), {.retention = absl::Hours(1)});
  world.Append(3);
  world.Pass(absl::Minutes(59));
  CHECK(world.Offsets() == Range(0, 3));
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets().empty());
  CHECK(world.start() == 3);
  CHECK(world.end() == 3);
  CHECK(world.bytes() == 0);
  CHECK(world.retained_bytes > 0);
  world.Append(2);
  CHECK(world.Offsets() == Range(3, 5));
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets().empty());
  CHECK(world.start() == 5);
}

TEST_CASE("records that retention deleted remain deleted after a restart", "[scenario]") {
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = absl::Hours(1)});
  world.Append(3);
  world.Reopen();
  CHECK(world.Offsets() == Range(0, 3));
  world.Pass(absl::Hours(2));
  CHECK(world.start() == 3);
  world.Reopen();
  CHECK(world.log.recovery_report().clean);
  CHECK(world.start() == 3);
  CHECK(world.end() == 3);
  world.Append(1);
  CHECK(world.Offsets() == Range(3, 4));
  world.Reopen();
  CHECK(world.Offsets() == Range(3, 4));
}

TEST_CASE("restarts do not reset the age of records for time-based retention", "[scenario]") {
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = absl::Hours(10)});
  world.Append(3);
  for (int i = 0; i < 9; ++i) {
    world.clock.Advance(absl::Hours(1));
    world.Reopen();
    world.Pass(absl::ZeroDuration());
    CHECK(world.start() == 0);
  }
  world.clock.Advance(absl::Hours(1));
  world.Reopen();
  world.Pass(absl::ZeroDuration());  // the first retention check is due on open
  CHECK(world.start() == 3);
}

TEST_CASE("retention deletes each segment when its newest record expires", "[scenario]") {
  RetentionLog world(AnyWorld(),
                     {.retention = absl::Hours(24), .configs = {{"segment.ms", "3600000"}}});
  for (int i = 0; i < 48; ++i) {
    world.Append(1);
    world.Pass(absl::Hours(1));
  }
  // Each hour adds one segment with one record. Only the segments of the last day remain.
  CHECK(world.end() == 48);
  CHECK(world.start() >= 22);
  CHECK(world.start() <= 24);
  CHECK(world.Offsets() == Range(world.start(), 48));
}

TEST_CASE("record timestamps neither shorten nor lengthen retention",
          "[scenario][promise:retention]") {
  RetentionLog world(AnyWorld(), {.retention = absl::Hours(1)});
  world.Append(1, 10, world.clock.Now() + kTenYears);
  world.Append(1, 10, absl::UnixEpoch());
  world.Pass(absl::Minutes(50));
  CHECK(world.Offsets() == Range(0, 2));
  world.Pass(absl::Minutes(20));
  CHECK(world.Offsets().empty());
}

TEST_CASE("wall clock jumps do not affect retention while the log is open",
          "[scenario][promise:retention]") {
  RetentionLog world(AnyWorld(), {.retention = absl::Hours(1)});
  const absl::Duration jump = GENERATE(as<absl::Duration>(), kTenYears, -kTenYears);
  world.Append(2);
  world.clock.SetWall(world.clock.Now() + jump);
  world.Pass(absl::Minutes(30));
  world.Append(2);
  world.Pass(absl::Minutes(59));
  CHECK(world.end() == 4);
  CHECK(world.Offsets() == Range(0, 4));
  world.Pass(absl::Minutes(10));
  CHECK(world.Offsets().empty());
}

TEST_CASE("retention deletes no fresh records after the machine was suspended", "[scenario]") {
  RetentionLog world(World::kMemoryFileSystem, {.retention = absl::Hours(24)});
  world.clock.SetWall(world.clock.Now() + absl::Hours(30));  // the monotonic clock was paused
  world.Append(2);
  world.Pass(absl::Minutes(2));  // long enough for a checkpoint
  world.Reopen();
  world.Pass(absl::Hours(23));
  CHECK(world.Offsets() == Range(0, 2));
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets().empty());
}

TEST_CASE("retention deletes no fresh records if the wall clock is first set after startup",
          "[scenario]") {
  RetentionLog world(World::kMemoryFileSystem, {.retention = absl::Hours(24)});
  REQUIRE(world.log.Close().ok());
  world.clock.SetWall(absl::UnixEpoch() + absl::Minutes(1));  // a device without a clock battery
  world.Open();
  world.Append(2);
  world.clock.SetWall(absl::FromUnixSeconds(1'800'000'000));
  world.Reopen();
  world.Pass(absl::Hours(23));
  CHECK(world.Offsets() == Range(0, 2));
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets().empty());
}

TEST_CASE("if the clock is set back between opens, records expire one retention period after Open",
          "[scenario]") {
  RetentionLog world(World::kMemoryFileSystem, {.retention = absl::Hours(1)});
  world.Append(2);
  REQUIRE(world.log.Close().ok());
  world.clock.SetWall(world.clock.Now() - absl::Hours(24));
  world.Open();
  world.Pass(absl::Minutes(55));
  CHECK(world.Offsets() == Range(0, 2));
  world.Reopen();  // the time that recovery adjusted is persisted
  world.Pass(absl::Minutes(10));
  CHECK(world.Offsets().empty());
}

TEST_CASE("one opening with a clock that is ahead deletes nothing",
          "[scenario][promise:retention]") {
  const absl::Duration retention = GENERATE(absl::Hours(2), 30 * kOneDay);
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = retention});
  world.Append(3);
  world.ReopenAfterStep(40 * kOneDay);
  for (int opening = 0; opening < 3; ++opening) {
    world.Pass(absl::Minutes(10));
    world.Reopen();
  }
  CHECK(world.start() == 0);
  world.ReopenAfterStep(-40 * kOneDay);
  world.Pass(retention - absl::Hours(1));
  world.Reopen();
  world.Pass(absl::Minutes(10));
  CHECK(world.start() == 0);
  world.Pass(absl::Hours(1));
  CHECK(world.start() == 3);
}

TEST_CASE("within one boot, a second step of the clock does not confirm the first",
          "[scenario][promise:retention]") {
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = 7 * kOneDay});
  world.Append(3);
  for (const int days : {30, 2, 400}) {
    world.ReopenAfterStep(days * kOneDay);
    world.Pass(absl::Minutes(10));
    CHECK(world.start() == 0);
  }
  world.Pass(kOneDay);
  CHECK(world.start() == 3);
}

TEST_CASE("a long downtime counts once the clock agrees a day later, but not for newer records",
          "[scenario]") {
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = 30 * kOneDay, .configs = {{"segment.ms", "1000"}}});
  for (int i = 0; i < 2; ++i) {
    world.Append(1);
    world.Pass(absl::Minutes(1));
  }
  world.ReopenAfterStep(40 * kOneDay);
  world.Append(1);
  world.Pass(absl::Hours(23));
  CHECK(world.start() == 0);
  if (GENERATE(true, false)) world.Reopen();
  world.Pass(absl::Hours(2));
  CHECK(world.start() == 1);
  world.Pass(28 * kOneDay);
  CHECK(world.start() == 1);
}

TEST_CASE(
    "a downtime counts immediately if the monotonic clock confirms it or the clock is trusted",
    "[scenario]") {
  RetentionLog world(GENERATE(World::kMemoryFileSystem, World::kDirectory),
                     {.retention = 30 * kOneDay});
  world.Append(3);
  if (GENERATE(true, false)) {
    world.trust_clock = true;
    world.ReopenAfterStep(40 * kOneDay);
  } else {
    REQUIRE(world.log.Close().ok());
    world.clock.Advance(40 * kOneDay);
    world.Open();
  }
  world.Pass(absl::ZeroDuration());
  CHECK(world.start() == 3);
}

TEST_CASE("the records of an old backup do not expire as soon as it is restored",
          "[scenario][not-leader]") {
  const TempDir directory;
  ManualClock clock;
  {
    Log log = OpenLog({.directory = directory / "log", .clock = &clock});
    REQUIRE(log.OpenTopic("t", {.retention = kOneDay})->Append({.value = "v"}).ok());
    REQUIRE(log.Backup(directory / "backup").ok());
  }
  clock.Advance(40 * kOneDay);
  REQUIRE(Log::Restore(directory / "backup", directory / "restored").ok());
  Log log = OpenLog({.directory = directory / "restored", .clock = &clock});
  REQUIRE(log.RunMaintenance().ok());
  CHECK(ReadTopic(&log, "t").size() == 1);
}

TEST_CASE("retention deletes the oldest segments while the rest still total retention_bytes",
          "[scenario]") {
  RetentionLog world(AnyWorld(), {.retention_bytes = 300 << 10, .segment_bytes = 64 << 10});
  world.Append(100, 10'000);
  world.Pass(absl::Minutes(5));
  world.Pass(absl::Minutes(5));  // by now all records are in segments
  CHECK(world.end() == 100);
  CHECK(world.start() > 50);
  CHECK(world.bytes() >= 300 << 10);
  CHECK(world.bytes() <= (300 + 64 + 64) << 10);
  CHECK(world.Offsets() == Range(world.start(), 100));
  const int64_t start = world.start();
  world.Pass(absl::Hours(24));  // size-based retention ignores time
  CHECK(world.start() == start);
  if (world.place.survives_close()) {
    world.Reopen();
    CHECK(world.Offsets() == Range(start, 100));
  }
}

TEST_CASE("retention frees the disk space of deleted segments", "[scenario]") {
  RetentionLog world(World::kDirectory, {.segment_bytes = 256 << 10});
  const auto used_bytes = [&] {
    int64_t total = 0;
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(world.place.directory() + "/segments")) {
      if (entry.is_regular_file()) total += static_cast<int64_t>(entry.file_size());
    }
    return total;
  };
  world.Append(200, 20'000);
  world.Pass(absl::Seconds(10));
  CHECK(used_bytes() > 3'900'000);
  REQUIRE(world.log.AlterTopic("t", {.retention_bytes = 64 << 10}).ok());
  world.Pass(absl::Minutes(5));
  CHECK(used_bytes() < 1'000'000);
}

TEST_CASE("an altered retention applies to existing records", "[scenario]") {
  RetentionLog world(AnyWorld(), {});
  world.Append(3);
  world.Pass(absl::Hours(100));
  CHECK(world.start() == 0);
  REQUIRE(world.log.AlterTopic("t", {.retention = absl::Hours(200)}).ok());
  world.Pass(absl::Hours(1));
  CHECK(world.start() == 0);
  REQUIRE(world.log.AlterTopic("t", {.retention = absl::Hours(50)}).ok());
  world.Pass(absl::Minutes(5));
  CHECK(world.start() == 3);
  world.Append(1);
  REQUIRE(world.log.AlterTopic("t", {.retention = absl::InfiniteDuration()}).ok());
  world.Pass(absl::Hours(100));
  CHECK(world.Offsets() == Range(3, 4));
}

// Covers a batch that was opened before the topic had any retention.
TEST_CASE("retention enabled on an existing topic deletes old records while appends continue",
          "[scenario]") {
  RetentionLog world(AnyWorld(), {});
  world.Append(3);
  REQUIRE(world.log
              .AlterTopic("t", {.retention = absl::Hours(1), .configs = {{"segment.ms", "600000"}}})
              .ok());
  for (int round = 0; round < 36; ++round) {
    world.Pass(absl::Minutes(5));
    world.Append(1);
  }
  CHECK(world.start() > 3);
  CHECK(world.end() - world.start() >= 12);
  CHECK(world.end() - world.start() < 24);
}

TEST_CASE("a log without retention schedules no retention checks", "[scenario][not-leader]") {
  RetentionLog world(AnyWorld(), {});
  world.Append(1);
  world.Pass(absl::Hours(1));
  world.Pass(absl::Hours(1));
  CHECK(world.log.UntilMaintenance() == absl::InfiniteDuration());
  REQUIRE(world.log.AlterTopic("t", {.retention_bytes = 1000}).ok());
  CHECK(world.log.UntilMaintenance() <= absl::Minutes(5));
}

TEST_CASE("a consumer whose next records were deleted follows auto_offset_reset",
          "[scenario][promise:deleted-records]") {
  RetentionLog world(AnyWorld(), {.retention = absl::Hours(1)});
  world.Append(4);
  auto none = world.log.NewConsumer(
      {.topics = {"t"}, .from = OffsetSpec::At(1), .auto_offset_reset = AutoOffsetReset::kNone});
  auto earliest = world.log.NewConsumer(
      {.topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kEarliest, .max_poll_records = 2});
  REQUIRE(none.ok());
  REQUIRE(earliest.ok());
  ConsumerRecords records;
  const ConsumerRecords held = MustPoll(*earliest);
  REQUIRE(held.size() == 2);
  // Seek, so that the consumer has none of the deleted records buffered.
  REQUIRE(earliest->Seek({"t", 0}, OffsetSpec::At(1)).ok());
  world.Pass(absl::Hours(2));
  world.Append(1);
  for (const auto& record : held) CHECK(record.value() == std::string(10, 'v'));

  const absl::Status below = none->Poll(absl::ZeroDuration(), &records);
  CHECK(ReasonOf(below) == ErrorReason::kBelowLogStart);
  CHECK(ActualOffset(below) == 4);
  std::vector<int64_t> offsets;
  Drain(*earliest, [&](const RecordView& record) { offsets.push_back(record.offset()); });
  CHECK(offsets == Range(4, 5));
}

TEST_CASE("DeleteRecords accepts any offset up to the high watermark", "[scenario]") {
  // A retention setting makes a memory log seal its batches by age.
  RetentionLog world(AnyWorld(), {.retention = kTenYears, .segment_bytes = 64 << 10});
  world.Append(40, 10'000);
  world.Pass(absl::Seconds(10));
  const int64_t bytes = world.bytes();
  REQUIRE(world.topic.DeleteRecords(0, 17).ok());  // inside a batch or segment
  CHECK(world.start() == 17);
  CHECK(world.Offsets() == Range(17, 40));
  CHECK(world.bytes() < bytes);
  CHECK(world.retained_bytes == bytes - world.bytes());
  REQUIRE(world.topic.DeleteRecords(0, 5).ok());  // below the log start: no effect
  CHECK(world.start() == 17);
  world.Append(2);
  REQUIRE(world.topic.DeleteRecords(0, 41).ok());
  CHECK(world.Offsets() == Range(41, 42));
  REQUIRE(world.topic.DeleteRecords(0, 42).ok());  // all records
  CHECK(world.Offsets().empty());
  CHECK(world.bytes() == 0);
  world.Append(1);
  CHECK(world.Offsets() == Range(42, 43));
}

TEST_CASE("DeleteRecords rejects an offset beyond the high watermark", "[scenario]") {
  RetentionLog world(AnyWorld(), {});
  world.Append(3);
  const absl::Status beyond = world.topic.DeleteRecords(0, 4);
  CHECK(ReasonOf(beyond) == ErrorReason::kBeyondHighWatermark);
  CHECK(absl::IsOutOfRange(beyond));
  CHECK(ActualOffset(beyond) == 3);
  CHECK(absl::IsOutOfRange(world.topic.DeleteRecords(0, -1)));
  CHECK(ReasonOf(world.topic.DeleteRecords(1, 0)) == ErrorReason::kUnknownPartition);
  CHECK(world.Offsets() == Range(0, 3));
  const Topic topic = world.topic;
  REQUIRE(world.log.DeleteTopic("t").ok());
  CHECK(ReasonOf(topic.DeleteRecords(0, 1)) == ErrorReason::kUnknownTopic);
}

TEST_CASE("deleted records remain deleted after restarts and power loss",
          "[scenario][promise:deleted-records]") {
  const bool power_cut = GENERATE(true, false);
  const int64_t offset = GENERATE(as<int64_t>(), 1, 7, 20);
  RetentionLog world(World::kMemoryFileSystem, {.segment_bytes = 64 << 10});
  world.Append(20, 10'000);
  REQUIRE(world.topic.DeleteRecords(0, offset).ok());
  if (power_cut) {
    world.place.file_system()->CutPower();
    world.disk.Intercept(
        [](const FaultFileSystem::Call&) { return absl::UnavailableError("the machine is gone"); });
    world.log = Log();
    world.disk.Heal();
    world.Open();
  } else {
    world.Reopen();
    CHECK(world.log.recovery_report().clean);
  }
  CHECK(world.start() == offset);
  CHECK(world.Offsets() == Range(offset, 20));
  CHECK(world.log.recovery_report().cut.empty());
  world.Append(1);
  CHECK(world.Offsets() == Range(offset, 21));
}

TEST_CASE("lookups by timestamp and count never return offsets below the log start", "[scenario]") {
  RetentionLog world(AnyWorld(), {});
  for (int i = 0; i < 10; ++i) world.Append(1, 10, absl::FromUnixMillis(1000 + i));
  REQUIRE(world.topic.DeleteRecords(0, 4).ok());
  const auto at = [&](const OffsetSpec& spec) {
    const auto offsets = Must(world.topic.ListOffsets(spec));
    return offsets.at(0).offset;
  };
  CHECK(at(OffsetSpec::Earliest()) == 4);
  CHECK(at(OffsetSpec::ForTimestamp(absl::FromUnixMillis(1000))) == 4);
  CHECK(at(OffsetSpec::ForTimestamp(absl::FromUnixMillis(1007))) == 7);
  CHECK(at(OffsetSpec::Last(100)) == 4);
}

TEST_CASE("DeleteRecords and retention delete nothing while the checkpoint cannot be written",
          "[scenario]") {
  RetentionLog world(World::kMemoryFileSystem, {.retention = absl::Hours(1)});
  world.Append(3);
  world.Pass(absl::Minutes(30));
  world.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "OpenFile" && call.path.find("checkpoint.tmp") != std::string::npos
               ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
               : absl::OkStatus();
  });
  const absl::Status full = world.topic.DeleteRecords(0, 2);
  CHECK(ReasonOf(full) == ErrorReason::kDiskFull);
  CHECK(world.start() == 0);
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets() == Range(0, 3));
  world.disk.Heal();
  world.Pass(absl::Minutes(5));
  CHECK(world.start() == 3);
  CHECK(world.Offsets().empty());
}

TEST_CASE("a poisoned log deletes no records", "[scenario][not-leader]") {
  RetentionLog world(World::kMemoryFileSystem, {.retention = absl::Hours(1)});
  world.Append(3);
  world.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "SyncData" ? absl::InternalError("no disk") : absl::OkStatus();
  });
  CHECK_FALSE(world.topic.Append({.value = "lost"}).ok());
  CHECK(ReasonOf(world.topic.DeleteRecords(0, 2)) == ErrorReason::kPoisoned);
  world.clock.Advance(absl::Hours(2));
  CHECK(ReasonOf(world.log.RunMaintenance()) == ErrorReason::kPoisoned);
  CHECK(world.start() == 0);
  world.disk.Heal();
  REQUIRE(world.log.Reopen().ok());
  CHECK(world.start() == 0);
  world.Pass(absl::Hours(2));
  CHECK(world.start() == world.end());
}

TEST_CASE("retention waits for the groups in retain_for_groups", "[scenario]") {
  RetentionLog world(AnyWorld(),
                     {.retention = absl::Hours(1), .retain_for_groups = {"audit", "relay"}});
  const auto commit = [&](const char* group, int64_t offset) {
    REQUIRE(world.log.AlterOffsets(group, {{"t", 0, offset}}).ok());
  };
  world.Append(4);
  commit("audit", 4);
  world.Pass(absl::Hours(2));
  CHECK(world.start() == 0);  // "relay" has not committed anything yet
  commit("relay", 3);
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets() == Range(3, 4));
  commit("relay", 4);
  world.Pass(absl::Hours(2));
  CHECK(world.Offsets().empty());
}

TEST_CASE("retention deletes and reports unread records once they exceed retain.for.groups.bytes",
          "[scenario]") {
  RetentionLog world(AnyWorld(), {.retention = absl::Hours(1),
                                  .segment_bytes = 64 << 10,
                                  .batch_bytes = 1 << 10,
                                  .configs = {{"retain.for.groups.bytes", "200000"}},
                                  .retain_for_groups = {"relay"}});
  world.Append(150, 1000);
  world.Pass(absl::Hours(2));
  CHECK(world.start() == 0);
  CHECK(world.unread_deleted == 0);
  world.Append(150, 1000);
  world.Pass(absl::Hours(2));
  CHECK(world.start() > 0);
  CHECK(world.bytes() <= 200'000);
  CHECK(world.bytes() > 100'000);
  CHECK(world.unread_deleted == 1);
}

}  // namespace
}  // namespace eventlog::test
