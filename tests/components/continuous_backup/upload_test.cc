// What a continuous backup uploads, and when.
#include "components/continuous_backup/shipped_log.h"
#include "eventlog/event_store.h"
#include "format/file_names.h"
#include "support/prometheus.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using State = ContinuousBackupDescription::State;
using absl::StatusCode;

const std::string kLarge(100'000, 'x');

TEST_CASE_METHOD(ShippedLog, "an append is uploaded although no file changes its size",
                 "[backup]") {
  Append("first");
  Ship();
  const int64_t bytes = disk.Bytes() - store->put_bytes;
  Append("second");
  REQUIRE(disk.Bytes() - store->put_bytes == bytes);
  store->puts = 0;
  Ship();
  CHECK(store->puts == 1);
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "an idle log causes no PUT, and no request but expiry's", "[backup]") {
  ContinuousBackupOptions options = BackupOptions();
  options.keep = absl::Hours(7 * 24);
  StartBackup(options);
  for (int i = 0; i < 3; ++i) {
    Append("v");
    Ship();
  }
  store->puts = store->requests = 0;
  for (int i = 0; i < 200; ++i) {
    if (i % 50 == 0) Open();
    Must(log.RunMaintenance());
    Ship();
  }
  CHECK(store->requests == 0);
  for (int day = 0; day < 10; ++day) {
    clock.Advance(absl::Hours(24));
    Ship();
  }
  CHECK(store->puts == 0);
  CHECK(store->requests <= 10 * 8);
  CHECK(backup.Describe().state == State::kCurrent);
}

TEST_CASE_METHOD(ShippedLog, "a restarted backup uploads only what the store lacks", "[backup]") {
  Append(kLarge, 60);
  Ship();
  CHECK(store->put_bytes > 6'000'000);
  for (int run = 0; run < 4; ++run) {
    Append(kLarge, 20);
    Ship();
    backup.Close();
    Append(kLarge, 3);
    if (run % 2 == 0) Open();
    store->put_bytes = 0;
    Ship();
    CHECK(store->put_bytes < 320'000);
    CHECK(RestoredState() == StateOf(&log));
  }
}

// The records have one size, so the new ones end where the replaced ones did.
TEST_CASE_METHOD(ShippedLog, "a restarted backup notices records that a repair has replaced",
                 "[backup][not-tiny]") {
  for (const char* const value : {"1", "2"}) {
    Append(std::string(1000, *value));
    Open();
  }
  Ship();
  backup.Close();
  log = Log();
  disk.Overwrite(internal::SegmentPath("log/segments/1-0", 0), 1900, "CORRUPT");
  LogOptions repair = OptionsFor("log");
  repair.recovery_mode = RecoveryMode::kTruncate;
  log = OpenLog(repair);
  Append(std::string(1000, '3'));
  Open();
  REQUIRE(ReadTopic(&log, "t").size() == 2);
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "an interrupted first upload continues after a restart", "[backup]") {
  Append(kLarge, 100);
  store->before = [&](std::string_view, const std::string&) {
    return store->put_bytes > 7'000'000 ? absl::UnavailableError("down") : absl::OkStatus();
  };
  StartBackup(BackupOptions());
  CHECK_FALSE(TryShip().ok());
  store->before = nullptr;
  CheckFails(Restore().status(), StatusCode::kNotFound, "first upload is unfinished");
  backup.Close();
  Ship();
  CHECK(store->put_bytes < 10'500'000);
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "many small partitions share a few objects", "[backup]") {
  const Topic topic = Must(log.OpenTopic("wide", {.partitions = 300}));
  for (int32_t i = 0; i < 300; ++i) Must(topic.Append({.value = "v", .partition = i}));
  Open();
  Ship();
  CHECK(Objects().size() <= 4);
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a large backlog is uploaded in objects of bounded size", "[backup]") {
  Ship();
  Append(kLarge, 100);
  Ship();
  Append(kLarge, 400);
  for (const char* const name : {"u", "v", "w"}) Append(kLarge, 30, name);
  store->put_bytes = 0;
  store->before = [&](std::string_view, const std::string&) {
    return store->put_bytes > 30'000'000 ? absl::UnavailableError("down") : absl::OkStatus();
  };
  CheckFails(TryShip(), StatusCode::kDeadlineExceeded, "down");
  store->before = nullptr;
  Ship();
  CHECK(store->put_bytes < 49'500'000);  // nothing is uploaded twice
  for (const std::string& file : Objects()) CHECK(disk.Contents(file).size() < 5'000'000);
  Must(CheckStore({.store = store}));
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "records that are deleted before their upload are reported",
                 "[backup]") {
  Append(kLarge, 3);
  const absl::Time before = Ship();
  const LogState old = StateOf(&log);
  Append(kLarge, 40);
  Must(Must(log.OpenTopic("t")).DeleteRecords(0, 30));
  Ship();
  CHECK_THAT(backup.Describe().warning, Catch::Contains("offsets 3 to 29 of t-0 were deleted"));
  CHECK(RestoredState() == StateOf(&log));
  CHECK(RestoredState(before) == old);
}

TEST_CASE_METHOD(ShippedLog, "discarding a dead job is not reported as a loss", "[backup]") {
  Must(Must(log.OpenTopic("jobs")).Append({.value = "job"}));
  ShareConsumer worker = Must(log.NewShareConsumer({.group = "w", .topics = {"jobs"}}));
  ConsumerRecords jobs;
  Must(worker.Poll(absl::ZeroDuration(), &jobs));
  REQUIRE(jobs.size() == 1);
  Must(worker.Reject(jobs[0], "no"));
  Ship();
  REQUIRE(Must(DeadJobs(&log, {.group = "w"}).Purge()) == 1);
  Ship();
  CHECK(backup.Describe().warning == "");
}

TEST_CASE_METHOD(ShippedLog, "a topic that is compacted before its upload is restored",
                 "[backup]") {
  const Topic topic = Must(
      log.OpenTopic("c", {.segment_bytes = 64 << 10, .cleanup_policy = CleanupPolicy::kCompact}));
  for (int i = 0; i < 200; ++i) {
    Must(topic.Append({.key = std::to_string(i % 7), .value = std::string(2000, 'v')}));
    if (i == 20) Ship();
  }
  Must(topic.Compact());
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "records that power loss has replaced are replaced in the store too",
                 "[backup]") {
  const auto append = [this](const char* value) {
    Must(Must(log.OpenTopic("p", {.durability = Durability::kProcess})).Append({.value = value}));
  };
  append("kept");
  Open();
  Ship();
  append("lost");
  const absl::Time before = Ship();
  const LogState old = StateOf(&log);
  const auto left = disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, 1);
  log = Log();
  CopyDirectory(left.get(), "log", &disk, "log");
  Open();
  append("anew");
  REQUIRE(ReadTopic(&log, "p") == std::vector<std::string>{"kept", "anew"});
  if (GENERATE(false, true)) Open();  // moves the record to a segment
  Ship();
  CHECK(RestoredState() == StateOf(&log));
  CHECK(RestoredState(before) == old);
}

TEST_CASE_METHOD(ShippedLog, "a corrupt segment is never uploaded", "[backup]") {
  Append(kLarge, 30);
  Ship();
  const LogState good = StateOf(&log);
  Append(kLarge, 30, "u");
  log = Log();
  disk.Overwrite(internal::SegmentPath("log/segments/2-0", 0), 5000, "CORRUPT");
  CheckFails(TryShip(), StatusCode::kDeadlineExceeded, "log/segments/2-0/");
  CHECK(backup.Describe().state == State::kBehind);
  CHECK(ReasonOf(backup.Describe().error) == ErrorReason::kCorruptData);
  CHECK_FALSE(StoreContains("CORRUPT"));
  CHECK(RestoredState() == good);

  LogOptions repair = OptionsFor("log");
  repair.recovery_mode = RecoveryMode::kSkipDamaged;
  log = OpenLog(repair);
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "corruption of an uploaded segment does not reach the store",
                 "[backup]") {
  Append(kLarge, 30);
  Open();
  Ship();
  const LogState good = StateOf(&log);
  disk.Overwrite(internal::SegmentPath("log/segments/1-0", 0), 5000, "CORRUPT");
  backup.Close();
  Ship();
  CHECK(RestoredState() == good);
}

TEST_CASE_METHOD(ShippedLog, "erased events are in no later point, and expire from the store",
                 "[backup]") {
  const EventStore events = Must(EventStore::Open(log, "events"));
  Must(events.Append({{.stream = "bob", .type = "T", .data = "kept"}}));
  Ship();
  Must(events.Append({{.stream = "ann", .type = "T", .data = "SECRET"}}));
  const bool is_in_older_segment = GENERATE(false, true);  // than the last uploaded event
  if (is_in_older_segment) {
    Must(events.Append({{.stream = "cat", .type = "T"}}));
    Must(events.Erase({.stream = "cat"}));  // rolls the segment
    Must(events.Append({{.stream = "bob", .type = "T"}}));
  }
  const absl::Time before = Ship();
  Must(events.Erase({.stream = "ann"}));
  Ship();
  const auto restores_secret = [&](absl::Time at) {
    Must(Restore({.at = at}));
    return std::ranges::any_of(disk.Files(), [&](const std::string& file) {
      return file.find("restored/") != file.npos && disk.Contents(file).find("SECRET") != file.npos;
    });
  };
  CHECK(restores_secret(before));
  CHECK_FALSE(restores_secret(absl::InfiniteFuture()));
  clock.Advance(kKeep);
  Ship();
  CHECK_FALSE(StoreContains("SECRET"));
}

TEST_CASE_METHOD(ShippedLog, "a restored event store skips the positions that it has lost",
                 "[backup]") {
  const EventStore events = Must(EventStore::Open(log, "events"));
  Must(events.Append({{.type = "Kept"}}));
  const absl::Time before = Ship();
  const int64_t lost = Must(events.Append({{.type = "Lost"}})).position;
  LogOptions other = {.directory = "restored", .background_thread = false, .file_system = &disk};
  const bool is_one_topic = GENERATE(true, false);
  if (is_one_topic) Must(Must(Log::Open(other)).Close());
  Must(RestoreFromStore({.store = store,
                         .directory = other.directory,
                         .at = before,
                         .file_system = &disk,
                         .topic = is_one_topic ? "events" : ""}));
  Log restored = Must(Log::Open(other));
  const EventStore copy = Must(EventStore::Open(restored, "events"));
  CHECK(Must(copy.Append({{.type = "New"}})).position > int64_t{1} << 30);
  CHECK(ReasonOf(copy.Subscribe({.after = lost}).status()) == ErrorReason::kLogTruncated);
  CHECK(Must(copy.ListNames({NameQuery::Kind::kType})).size() == 2);
}

TEST_CASE_METHOD(ShippedLog, "an erasure does not upload unchanged small segments again",
                 "[backup][not-tiny]") {
  const EventStore events = Must(EventStore::Open(log, "events"));
  const Topic topic = Must(log.OpenTopic("small", {.segment_bytes = 64 << 10}));
  for (int i = 0; i < 100; ++i) Must(topic.Append({.value = std::string(30'000, 'v')}));
  for (int erasure = 0; erasure < 4; ++erasure) {
    Must(events.Append({{.stream = "ann", .type = "T", .data = "SECRET"}}));
    Must(topic.Append({.value = "v"}));
    Must(events.Erase({.stream = "ann"}));
    store->put_bytes = 0;
    Ship();
    if (erasure > 0) CHECK(store->put_bytes < 300'000);
  }
  // The restored event store has another end offset, and the record after its gap.
  const LogState restored = RestoredState();
  LogState original = StateOf(&log);
  original.erase("events-0");
  CHECK(std::includes(restored.begin(), restored.end(), original.begin(), original.end()));
  CHECK(restored.size() == original.size() + 2);
}

TEST_CASE_METHOD(ShippedLog, "a deleted topic expires from the store of an idle log", "[backup]") {
  Append("kept");
  Append("SECRET", 1, "gone");
  Open();
  Ship();
  Must(log.DeleteTopic("gone"));
  for (int i = 0; i < 12; ++i) {
    Ship();
    if (i < 4) CHECK(StoreContains("SECRET"));
    clock.Advance(kKeep / 4);
  }
  CHECK_FALSE(StoreContains("SECRET"));
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "CheckStore measures the lag without the backup's help", "[backup]") {
  const auto check = [&] {
    return CheckStore({.store = store, .directory = "log", .file_system = &disk, .clock = &clock});
  };
  CheckFails(check().status(), StatusCode::kNotFound, "no continuous backup");
  Append("a");
  const absl::Time first = Ship();
  Append("b");
  const absl::Time second = Ship();
  clock.Advance(absl::Hours(3));
  CHECK(Must(check()).lag == absl::ZeroDuration());
  CHECK(Must(check()).oldest.time == first);
  CHECK(Must(check()).newest.time == second);
  CHECK(backup.Describe().state == State::kBehind);  // it has not looked for hours
  Append("c");
  CHECK(Must(check()).lag == absl::Hours(3));
}

TEST_CASE_METHOD(ShippedLog, "the metrics of a backup report its lag and errors", "[backup]") {
  Append("a");
  Ship();
  store->before = [](std::string_view, const std::string&) {
    return absl::UnavailableError("down");
  };
  Append("b");
  CHECK_FALSE(TryShip().ok());
  const auto samples = PrometheusReader::Read(PrometheusText(backup.Describe()));
  CHECK(samples.size() == 6);
  CHECK_THAT(PrometheusText(backup.Describe()),
             Catch::Contains("lag_seconds 1\n") && Catch::Contains("current 0\n") &&
                 Catch::Contains("errors_total 1\n") && Catch::Contains("points_total 1\n"));
}

TEST_CASE_METHOD(
    ShippedLog, "a backup rejects invalid options, a missing log and a replica of an older version",
    "[backup]") {
  const auto start = [](const ContinuousBackupOptions& options) {
    return ContinuousBackup::Start(options).status();
  };
  CheckFails(start({.interval = absl::Milliseconds(9), .keep = absl::Milliseconds(999)}),
             StatusCode::kInvalidArgument, "10 ms to 1 h; keep must be at least 1 s");
  CHECK(ReasonOf(start(BackupOptions("missing"))) == ErrorReason::kDirectoryNotFound);
  Must(internal::CreateDirectories(&disk, "log/replica/segments"));
  CheckFails(start(BackupOptions()), StatusCode::kFailedPrecondition, "replica");
  CHECK(ReasonOf(ContinuousBackup().CatchUp(absl::Seconds(1))) == ErrorReason::kClosed);
}

TEST_CASE("a null clock or file system selects that of the system", "[backup]") {
  const TempDir dir;
  const std::string directory = dir.path() + "/log";
  const std::string copy = dir.path() + "/copy";
  Log log = Log::Open({.directory = directory}).value();
  REQUIRE(log.CreateTopic("t")->Append({.value = "a"}).ok());
  const auto store = DirectoryStore(dir.path() + "/store", nullptr);
  auto backup = ContinuousBackup::Start(
      {.directory = directory, .store = store, .file_system = nullptr, .clock = nullptr});
  REQUIRE(backup.value().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(
      CheckStore({.store = store, .directory = directory, .file_system = nullptr, .clock = nullptr})
          .ok());
  REQUIRE(RestoreFromStore(
              {.store = store, .directory = copy, .file_system = nullptr, .clock = nullptr})
              .ok());
  CHECK(Log::Open({.directory = copy})->OpenTopic("t")->GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE_METHOD(ShippedLog, "a directory with other contents is not used as a store", "[backup]") {
  for (const std::string directory : {"log", "log/store"}) {
    ContinuousBackupOptions options = BackupOptions();
    options.store = DirectoryStore(directory, &disk);
    const auto files = disk.Files();
    StartBackup(options);
    CHECK(absl::IsFailedPrecondition(TryShip()));
    CHECK(backup.Describe().state == State::kFailed);
    CHECK(disk.Files() == files);
  }
}

}  // namespace
}  // namespace eventlog::test
