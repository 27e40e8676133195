#include <algorithm>
#include <map>
#include <random>
#include <thread>

#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/maintenance/compactor.h"
#include "engine/topics/topic_state.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "format/record.h"
#include "partition/segment_maintenance.h"
#include "segment/segment.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

// Key and value by offset; a tombstone has the value "(deleted)".
using Records = std::map<int64_t, std::pair<std::string, std::string>>;

struct CompactedLog {
  // Opens a log on disk whose topic has one additional config.
  CompactedLog(const std::string& config, const std::string& value) {
    Open();
    CreateTopic({{config, value}});
  }
  explicit CompactedLog(bool in_memory = false) {
    Open(in_memory);
    CreateTopic({});
  }
  void CreateTopic(std::vector<std::pair<std::string, std::string>> configs) {
    topic = *log.OpenTopic("t", {.segment_bytes = 64 << 10,
                                 .configs = std::move(configs),
                                 .cleanup_policy = CleanupPolicy::kCompact});
  }
  void Open(bool in_memory = false) {
    LogOptions options = {.directory = "log", .clock = &clock, .file_system = &files};
    if (in_memory) options = {.memory = true, .clock = &clock};
    auto opened = test::Must(Log::Open(options));
    log = std::move(opened);
  }
  void Reopen() {
    REQUIRE(log.Close().ok());
    Open();
    topic = *log.OpenTopic("t");
  }
  const std::shared_ptr<Partition>& partition() { return HandleAccess::State(topic)->partition(0); }
  CompactionReport Compact() {
    return test::Must(HandleAccess::State(topic)->engine()->compactor()->Compact(partition()));
  }
  // Appends a padded record, so that a segment holds about sixteen.
  void Append(const std::string& key, const std::string& value) {
    const std::string padded = value + std::string(4000, '.');
    const auto appended = test::Must(topic.Append({.key = key, .value = padded}));
    written[appended.offset] = {key, value};
  }
  void Delete(const std::string& key) {
    const auto appended = test::Must(topic.Append({.key = key, .value = nullptr}));
    written[appended.offset] = {key, "(deleted)"};
  }
  Records Read(int64_t from = 0) {
    Records records;
    FetchCursor cursor;
    for (int64_t offset = std::max(from, partition()->log_start_offset());
         offset < partition()->high_watermark();) {
      std::vector<StoredBatch> batches;
      const absl::Status read = partition()->Read(offset, 1 << 20, &cursor, &batches);
      INFO(read);
      REQUIRE(read.ok());
      REQUIRE_FALSE(batches.empty());
      for (const StoredBatch& batch : batches) {
        std::string_view rest = batch.records;
        for (int32_t i = 0; i < batch.header.record_count; ++i) {
          EncodedRecord record;
          REQUIRE(DecodeRecord(&rest, &record).ok());
          const std::string_view value(record.value, record.value_size);
          records[batch.header.base_offset + record.offset_delta] = {
              std::string(record.key, record.key_size),
              record.value == nullptr ? "(deleted)"
                                      : std::string(value.substr(0, value.find('.')))};
        }
        offset = batch.header.next_offset();
      }
    }
    return records;
  }
  // Returns the newest written record of each key.
  Records Newest() const {
    std::map<std::string, int64_t> offsets;
    for (const auto& [offset, record] : written) offsets[record.first] = offset;
    Records newest;
    for (const auto& [key, offset] : offsets) newest[offset] = written.at(offset);
    return newest;
  }

  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  Topic topic;
  Records written;
};

TEST_CASE("an explicit compaction keeps only the newest record of each key", "[engine]") {
  const bool in_memory = GENERATE(false, true);
  CompactedLog compacted(in_memory);
  std::mt19937_64 random(3);
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(random() % 20), std::to_string(i));
  const CompactionReport report = compacted.Compact();
  CHECK((compacted.Read() == compacted.Newest()));
  CHECK(report.records_removed == 100 - std::ssize(compacted.Newest()));
  CHECK(report.bytes_after < report.bytes_before / 3);
  CHECK(report.error.ok());
  CHECK(compacted.Compact().records_removed == 0);
  compacted.Append("3", "later");
  CHECK(compacted.Read().size() == compacted.Newest().size() + 1);
  if (in_memory) return;
  compacted.Reopen();
  CHECK(compacted.Read().size() == compacted.Newest().size() + 1);
  compacted.Compact();
  compacted.memory.CutPower();
  CHECK_FALSE(compacted.log.Close().ok());
  compacted.Open();
  compacted.topic = *compacted.log.OpenTopic("t");
  CHECK((compacted.Read() == compacted.Newest()));
  compacted.Append("new", "1");
  CHECK((compacted.Read() == compacted.Newest()));
}

TEST_CASE("background compaction runs when enough of a topic is dirty", "[engine]") {
  CompactedLog compacted;
  const auto rest = [&] {
    for (int i = 0; i < 20; ++i) {
      compacted.clock.Advance(absl::Minutes(1));
      while (compacted.log.UntilMaintenance() <= absl::Seconds(1)) {
        compacted.clock.Advance(compacted.log.UntilMaintenance());
        REQUIRE(compacted.log.RunMaintenance().ok());
      }
    }
  };
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
  rest();
  const std::size_t left = compacted.Read().size();
  CHECK(left < 40);  // the active segment is not compacted
  CHECK(compacted.partition()->maintenance().compaction_report().records_removed ==
        100 - std::ssize(compacted.Read()));
  const int64_t ended_ms = compacted.partition()->maintenance().compaction_report().ended_ms;
  rest();
  CHECK(compacted.partition()->maintenance().compaction_report().ended_ms ==
        ended_ms);  // no second run
  Records newest = compacted.Newest();
  const Records read = compacted.Read();
  for (const auto& [offset, record] : newest) CHECK(read.count(offset) == 1);
}

TEST_CASE("a compaction that has to wait for a checkpoint starts as soon as the checkpoint ends",
          "[engine]") {
  CompactedLog compacted("max.compaction.lag.ms", "1");
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
  const absl::Time last = compacted.clock.Now();
  while (compacted.partition()->maintenance().compaction_report().records_removed == 0) {
    REQUIRE(compacted.clock.Now() - last < absl::Seconds(65));  // checkpoint_interval plus a margin
    compacted.clock.Advance(compacted.log.UntilMaintenance());
    REQUIRE(compacted.log.RunMaintenance().ok());
  }
}

TEST_CASE("background compaction skips records younger than min.compaction.lag.ms", "[engine]") {
  CompactedLog compacted("min.compaction.lag.ms", "36000000");
  for (int i = 0; i < 60; ++i) compacted.Append("k", std::to_string(i));
  const auto run_for = [&](absl::Duration time) {
    for (absl::Duration passed; passed < time; passed += absl::Minutes(1)) {
      compacted.clock.Advance(absl::Minutes(1));
      REQUIRE(compacted.log.RunMaintenance().ok());
    }
  };
  run_for(absl::Hours(9));
  CHECK(compacted.Read().size() == 60);
  run_for(absl::Hours(2));
  CHECK(compacted.Read().size() < 30);
}

TEST_CASE("compaction removes tombstones after delete.retention.ms", "[engine]") {
  CompactedLog compacted("delete.retention.ms", "60000");
  for (int i = 0; i < 40; ++i) compacted.Append(std::to_string(i % 5), std::to_string(i));
  for (int i = 0; i < 5; ++i) compacted.Delete(std::to_string(i));
  compacted.Compact();
  CHECK((compacted.Read() == compacted.Newest()));
  CHECK(compacted.Read().size() == 5);
  compacted.clock.Advance(absl::Seconds(59));
  compacted.Compact();
  CHECK(compacted.Read().size() == 5);
  compacted.clock.Advance(absl::Seconds(2));
  compacted.Compact();
  CHECK(compacted.Read().empty());
  compacted.Reopen();
  CHECK(compacted.Read().empty());
  CHECK(compacted.partition()->high_watermark() == 45);
}

TEST_CASE("a topic can be deleted while it is compacted", "[engine]") {
  CompactedLog compacted;
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
  int writes = 0;
  std::thread deleting;
  absl::Status deleted;
  compacted.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "WriteAt" && call.path.ends_with(".log.tmp") && ++writes == 1) {
      deleting = std::thread([&] { deleted = compacted.log.DeleteTopic("t"); });
    }
    return absl::OkStatus();
  });
  const auto state = HandleAccess::State(compacted.topic);
  static_cast<void>(state->engine()->compactor()->Compact(state->partition(0)));
  REQUIRE(writes > 0);
  deleting.join();
  CHECK(deleted.ok());
  CHECK(absl::IsNotFound(compacted.memory.List("log/segments/1-0").status()));
}

TEST_CASE("a compaction that fails on any file operation loses nothing and can be retried",
          "[engine]") {
  for (const std::string call : {"OpenFile", "WriteAt", "SyncData", "Rename"}) {
    CompactedLog compacted;
    for (int i = 0; i < 60; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
    bool failed = false;
    compacted.files.Intercept([&](const FaultFileSystem::Call& made) -> absl::Status {
      const bool of_compaction = made.path.ends_with(".log.tmp");
      if (made.name != call || !of_compaction) return absl::OkStatus();
      failed = true;
      return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, made);
    });
    INFO(call);
    const auto report =
        HandleAccess::State(compacted.topic)->engine()->compactor()->Compact(compacted.partition());
    CHECK(failed);
    CHECK(IsDiskFull(report.status()));
    CHECK(IsDiskFull(compacted.partition()->maintenance().compaction_report().error));
    for (const auto& [offset, record] : compacted.Newest()) {
      REQUIRE(compacted.Read().count(offset) == 1);
    }
    compacted.files.Heal();
    compacted.Compact();
    CHECK((compacted.Read() == compacted.Newest()));
  }
}

TEST_CASE("compaction rewrites segments one at a time if a merged segment does not fit on disk",
          "[engine]") {
  CompactedLog compacted;
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
  compacted.files.Intercept([&](const FaultFileSystem::Call& made) -> absl::Status {
    const std::string name = made.path.substr(made.path.rfind('/') + 1);
    const bool of_compaction = name.ends_with(".log.tmp") && name.find('-') != std::string::npos;
    if (made.name != "WriteAt" || !of_compaction) return absl::OkStatus();
    const auto covered = ParseSegmentName(name.substr(0, name.size() - kTemporarySuffix.size()));
    if (covered->end_offset - covered->base_offset < 20) return absl::OkStatus();
    return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, made);
  });
  compacted.Compact();
  CHECK((compacted.Read() == compacted.Newest()));
}

TEST_CASE("compaction continues past a corrupt segment but keeps the tombstones in later segments",
          "[engine]") {
  const bool indexed = GENERATE(false, true);
  CAPTURE(indexed);
  CompactedLog compacted("delete.retention.ms", "60000");
  compacted.Append("gone", "0");
  for (int i = 0; i < 100; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
  compacted.Delete("gone");
  REQUIRE(compacted.partition()->maintenance().BeginSegment().ok());
  while (indexed && compacted.partition()->keys()->BuildNextIndex()) {
  }
  const std::shared_ptr<Segment> damaged = compacted.partition()->segments()[2];
  auto file = compacted.memory.OpenFile(damaged->path(), FileSystem::Open::kExisting);
  REQUIRE((*file)->WriteAt(damaged->end_position() / 2, {"damage"}).ok());
  const auto compact = [&] {
    const auto report =
        HandleAccess::State(compacted.topic)->engine()->compactor()->Compact(compacted.partition());
    CHECK(ReasonOf(report.status()) == ErrorReason::kCorruptData);
    CHECK(compacted.partition()->maintenance().compaction_report().error == report.status());
    compacted.clock.Advance(absl::Minutes(2));
  };
  for (int i = 0; i < 4; ++i) compact();
  // The tombstone is also kept when its segment is rewritten to remove other records.
  for (int i = 0; i < 10; ++i) compacted.Append(std::to_string(i), "new");
  REQUIRE(compacted.partition()->maintenance().BeginSegment().ok());
  compact();
  CHECK((compacted.Read(damaged->next_offset()) == compacted.Newest()));
  CHECK(compacted.partition()->segments()[2] == damaged);

  REQUIRE(compacted.topic.DeleteRecords(0, damaged->next_offset()).ok());
  compacted.Compact();
  CHECK(compacted.Read().size() == 10);  // without the tombstone
}

TEST_CASE("a power loss at any point of a compaction keeps the newest record of each key",
          "[engine]") {
  bool cut = true;
  for (int64_t cut_at = 1; cut; cut_at += 1 + cut_at / 20) {
    INFO("call " << cut_at);
    CompactedLog compacted;
    for (int i = 0; i < 60; ++i) compacted.Append(std::to_string(i % 10), std::to_string(i));
    compacted.Delete("3");
    int64_t calls = 0;
    cut = false;
    compacted.files.Intercept([&](const FaultFileSystem::Call& call) -> absl::Status {
      if (++calls < cut_at) return absl::OkStatus();
      if (!cut) compacted.memory.CutPower();
      cut = true;
      return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call);
    });
    const auto report =
        HandleAccess::State(compacted.topic)->engine()->compactor()->Compact(compacted.partition());
    if (!cut) CHECK(report.ok());
    static_cast<void>(compacted.log.Close());
    compacted.files.Heal();
    compacted.memory.CutPower();
    compacted.Open();
    compacted.topic = *compacted.log.OpenTopic("t");
    const Records left = compacted.Read();
    for (const auto& [offset, record] : left) REQUIRE(record == compacted.written.at(offset));
    for (const auto& [offset, record] : compacted.Newest()) REQUIRE(left.count(offset) == 1);
    compacted.Compact();
    REQUIRE((compacted.Read() == compacted.Newest()));
  }
}

}  // namespace
}  // namespace eventlog::internal
