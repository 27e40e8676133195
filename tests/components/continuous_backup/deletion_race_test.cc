// A continuous backup of a log that deletes files while they are being read.
#include "backup/backup.h"
#include "backup/open_segments.h"
#include "components/continuous_backup/shipped_log.h"
#include "eventlog/event_store.h"
#include "format/file_names.h"
#include "support/forwarding_files.h"

namespace eventlog::test {
namespace {

const std::string kLarge(300'000, 'x');

using Hook = std::function<void(const std::string& segment)>;

class HookedFiles final : public ForwardingFiles {
 public:
  using ForwardingFiles::ForwardingFiles;

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    if (path.starts_with(internal::SegmentsDirectory("log"))) before_open(path);
    return ForwardingFiles::OpenFile(path, how);
  }

  Hook before_open;
};

class RacingLog : public ShippedLog {
 public:
  ~RacingLog() { backup.Close(); }

  // Starts a backup that calls `change` whenever it is about to open a segment.
  void StartRace(Hook change) {
    files_.before_open = std::move(change);
    ContinuousBackupOptions options = BackupOptions();
    options.file_system = &files_;
    StartBackup(options);
  }

 private:
  HookedFiles files_{&disk};
};

bool IsSegmentAt(const std::string& path, int64_t base_offset) {
  return path.ends_with(internal::SegmentPath("", base_offset));
}

TEST_CASE_METHOD(RacingLog, "topics that exist for less time than a backup's pass do not stop it",
                 "[backup]") {
  Append("kept");
  Append("SECRET", 1, "gone");
  Open();
  int count = 0;
  StartRace([&](const std::string& path) {
    if (!path.starts_with(internal::PartitionDirectory("log", 1, 0))) return;
    Append(kLarge, 1, fmt::format("temp-{}", ++count));
    if (count > 1) Must(log.DeleteTopic(fmt::format("temp-{}", count - 1)));
  });
  const auto without_temporary = [](LogState state) {
    std::erase_if(state, [](const auto& each) { return each.first.starts_with("temp-"); });
    return state;
  };
  for (int i = 0; i < 12; ++i) {
    Append(kLarge);
    Ship();
    CHECK(without_temporary(RestoredState()) == without_temporary(StateOf(&log)));
    if (i == 0) Must(log.DeleteTopic("gone"));
    clock.Advance(kKeep / 4);
  }
  CHECK(count > 12);
  CHECK_FALSE(StoreContains("SECRET"));  // so there was a new base
}

TEST_CASE_METHOD(RacingLog, "compaction that is faster than a backup's pass does not stop it",
                 "[backup]") {
  const Topic table = Must(log.OpenTopic("table", {.cleanup_policy = CleanupPolicy::kCompact}));
  Must(table.Append({.key = "kept", .value = "v"}));
  Append(kLarge);
  int compactions = 0;
  StartRace([&](const std::string& path) {
    if (!path.starts_with(internal::PartitionDirectory("log", 2, 0)) || compactions == 100) return;
    Must(table.Append({.key = "changed", .value = std::to_string(++compactions)}));
    Must(table.Compact());
  });
  Ship();
  CHECK(compactions < 20);
  CHECK(backup.Describe().warning == "");
  Must(Restore());
  Log restored = OpenLog(OptionsFor("restored"));
  CHECK(Must(Must(restored.OpenTopic("table")).Latest("kept")).value == "v");
  CHECK(Must(Must(restored.OpenTopic("table")).Latest("changed")).value.has_value());
}

class RollingLog : public RacingLog {
 public:
  static constexpr int kSegments = internal::SegmentOpener::kMaxOpen + 1;  // too many to keep open

  void Fill(int segments) const {
    for (int i = 0; i < segments; ++i) Must(rolling.Append({.value = kLarge}));
  }

  const Topic rolling = Must(log.OpenTopic("t", {.segment_bytes = 64 << 10}));
};

TEST_CASE_METHOD(RollingLog, "a base is finished although its oldest segment is always deleted",
                 "[backup]") {
  Fill(kSegments);
  int deletions = 0;
  bool is_new_attempt = false;
  StartRace([&](const std::string& path) {
    is_new_attempt |= IsSegmentAt(path, deletions + kSegments - 1);
    if (deletions == 100 || !IsSegmentAt(path, deletions)) return;
    if (!std::exchange(is_new_attempt, false)) return;
    Fill(1);
    Must(rolling.DeleteRecords(0, ++deletions));
  });
  Ship();
  CHECK(deletions < 10);
  CHECK(backup.Describe().warning == "");
  Must(CheckStore({.store = store}));
  Must(Restore());
  Log restored = OpenLog(OptionsFor("restored"));
  const LogState state = StateOf(&restored);
  CHECK(state.at("t-0") == fmt::format("{} to {}", deletions - 1, deletions + kSegments - 1));
  CHECK(state.size() == kSegments + 1);
}

TEST_CASE_METHOD(RollingLog, "a backup warns if segments are deleted before it can ever read them",
                 "[backup]") {
  Fill(kSegments);
  int64_t start = 0;
  StartRace([&](const std::string& path) {
    if (start == 12 * kSegments || !IsSegmentAt(path, start)) return;
    Fill(kSegments);
    Must(rolling.DeleteRecords(0, start += kSegments));
  });
  Ship();
  CHECK_THAT(backup.Describe().warning, Catch::Contains("raise segment.bytes"));
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(RacingLog, "an uploaded segment is not reused if events were erased from it",
                 "[backup]") {
  const EventStore events = Must(EventStore::Open(log, "events"));
  const EventStore others = Must(EventStore::Open(log, "others"));
  for (const EventStore& each : {events, others}) {
    Must(each.Append({{.stream = "ann", .type = "T"}, {.stream = "ben", .type = "T"}}));
  }
  // A large segment does not share its chunk with the one that the next erasure replaces.
  Must(events.Append({{.stream = "cat", .type = "T", .data = "SECRET" + kLarge}}));
  Must(events.Erase({.stream = "ann"}));  // rolls the segment
  int opens_until_erasure = 0;
  StartRace([&](const std::string&) {
    if (--opens_until_erasure == 0) Must(events.Erase({.stream = "cat"}));
  });
  Ship();
  Must(others.Erase({.stream = "ann"}));  // requires a new base
  opens_until_erasure = GENERATE(range(1, 12));
  Ship();
  REQUIRE(opens_until_erasure <= 0);

  Must(Restore());
  const bool has_secret = std::ranges::any_of(disk.Files(), [&](const std::string& file) {
    return file.find("restored/") != file.npos && disk.Contents(file).find("SECRET") != file.npos;
  });
  Log restored = OpenLog(OptionsFor("restored"));
  const auto erasures = Must(Must(EventStore::Open(restored, "events")).ListErasures());
  CHECK(erasures.size() == (has_secret ? 1 : 2));
}

TEST_CASE_METHOD(ShippedLog, "a backup keeps no segment open from which events may be erased",
                 "[backup]") {
  Append(kLarge);
  std::optional<EventStore> events;  // a new topic, whose segments a backup opens early
  HookedFiles files(&disk);
  files.before_open = [&](const std::string&) {
    if (events.has_value()) return;
    events = Must(EventStore::Open(log, "events"));
    Must(events->Append({{.stream = "ann", .type = "T"}, {.stream = "ben", .type = "T"}}));
    Must(events->Append({{.stream = "cat", .type = "T", .data = "SECRET"}}));
    Must(events->Erase({.stream = "ann"}));  // rolls the segment
  };
  const auto erase_first = [&, is_erased = false](absl::FunctionRef<void()> read) mutable {
    if (!std::exchange(is_erased, true)) Must(events->Erase({.stream = "cat"}));
    read();
  };
  Must(internal::BackUp({.file_system = &files,
                         .log_directory = "log",
                         .directory = "copy",
                         .hold_metadata = erase_first}));
  for (const std::string& file : disk.Files()) {
    if (file.find("copy/") != file.npos) CHECK(disk.Contents(file).find("SECRET") == file.npos);
  }
}

}  // namespace
}  // namespace eventlog::test
