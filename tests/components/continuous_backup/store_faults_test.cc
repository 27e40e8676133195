// A store that is unreachable, slow or full, or that loses responses.
#include <cctype>
#include <mutex>

#include "absl/time/clock.h"
#include "components/continuous_backup/shipped_log.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/eventually.h"

namespace eventlog::test {
namespace {

using State = ContinuousBackupDescription::State;

TEST_CASE_METHOD(ShippedLog,
                 "a backup is behind while its store fails, and then catches up by itself",
                 "[backup]") {
  enum Fault { kUnreachable, kFull, kLosesResponses, kHangs };
  const Fault fault = GENERATE(kUnreachable, kFull, kLosesResponses, kHangs);
  std::atomic<bool> fails = false;
  store->before = [&](std::string_view method, const std::string&) {
    while (fails && fault == kHangs) absl::SleepFor(absl::Milliseconds(5));
    if (fails && fault == kFull && method == "PUT") return absl::ResourceExhaustedError("full");
    return fails && fault == kUnreachable ? absl::UnavailableError("down") : absl::OkStatus();
  };
  store->after = [&](std::string_view, const std::string&) {
    return fails && fault == kLosesResponses ? absl::UnavailableError("lost") : absl::OkStatus();
  };
  ContinuousBackupOptions options = BackupOptions();
  options.clock = Clock::System();
  options.interval = absl::Milliseconds(10);
  StartBackup(options);
  Must(backup.CatchUp(absl::Minutes(1)));
  fails = true;
  CHECK(Eventually([&] {
    Append("during the outage");
    return backup.Describe().state == State::kBehind;
  }));
  CHECK(ReasonOf(backup.CatchUp(absl::Milliseconds(20))) == ErrorReason::kTimedOut);
  Append("last");
  fails = false;
  CHECK(Eventually([&] {
    const auto checked = CheckStore(
        {.store = DirectoryStore("store", &disk), .directory = "log", .file_system = &disk});
    return checked.ok() && checked->lag == absl::ZeroDuration() &&
           backup.Describe().state == State::kCurrent;
  }));
  backup.Close();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a lost response neither fences a backup nor repeats a point",
                 "[backup]") {
  std::set<std::string> lost;
  store->after = [&](std::string_view, const std::string& name) {
    const bool loses = name != internal::PointName(1) && lost.insert(name).second;
    return loses ? absl::UnavailableError("lost") : absl::OkStatus();
  };
  StartBackup(BackupOptions());
  for (int i = 0; i < 3; ++i) {
    Append("v");
    for (int attempt = 0; !TryShip().ok(); ++attempt) REQUIRE(attempt < 5);
  }
  CHECK(Objects("points").size() == 4);
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "expiry frees a full store", "[backup]") {
  SimulatedDisk small;
  ContinuousBackupOptions options = BackupOptions();
  options.store = DirectoryStore("store", &small);
  Append(std::string(100'000, 'o'), 20, "old");
  StartBackup(options);
  Ship();
  Must(log.DeleteTopic("old"));
  StartNewBase(options);
  small.SetCapacity(small.Bytes() + 1000);
  Append(std::string(100'000, 'n'), 5);
  CHECK_FALSE(TryShip().ok());
  CHECK(ReasonOf(backup.Describe().error) == ErrorReason::kDiskFull);
  clock.Advance(kKeep);
  TryShip().IgnoreError();
  Ship();
  Must(Restore({.store = options.store}));
  Log restored = OpenLog(OptionsFor("restored"));
  CHECK(StateOf(&restored) == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a store whose disk is unmounted is not created again", "[backup]") {
  Ship();
  Must(disk.Rename("store", "unmounted"));
  Append("a");
  CHECK_FALSE(TryShip().ok());
  CHECK(absl::IsNotFound(disk.List("store").status()));
  Must(disk.Rename("unmounted", "store"));
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a store that does not keep what it accepts is not up to date",
                 "[backup]") {
  Append(std::string(100'000, 'v'), 20);
  Open();
  StartBackup(BackupOptions());
  SECTION("every object is empty") {
    store->max_stored_bytes = 0;
    CheckFails(TryShip(), absl::StatusCode::kFailedPrecondition, "returns 0 other bytes");
  }
  SECTION("large objects are truncated") {
    store->max_stored_bytes = 50'000;
    CheckFails(TryShip(), absl::StatusCode::kDeadlineExceeded, "it has 50000 bytes instead of");
    CHECK(backup.Describe().points == 0);
    store->max_stored_bytes = SIZE_MAX;
    Ship();
    CHECK(RestoredState() == StateOf(&log));
  }
}

TEST_CASE_METHOD(ShippedLog, "points are stored while the maintenance waits for the store",
                 "[backup]") {
  std::atomic<bool> hangs = false;
  std::atomic<bool> is_waiting = false;
  store->before = [&](std::string_view method, const std::string&) {
    while (hangs && method == "LIST") {
      is_waiting = true;
      absl::SleepFor(absl::Milliseconds(1));
    }
    return absl::OkStatus();
  };
  ContinuousBackupOptions options = BackupOptions();
  options.clock = Clock::System();
  options.interval = absl::Milliseconds(10);
  options.keep = absl::Seconds(1);
  StartBackup(options);
  Must(backup.CatchUp(absl::Minutes(1)));
  hangs = true;
  CHECK(Eventually([&] { return is_waiting.load(); }));
  Append("during the listing");
  CHECK(backup.CatchUp(absl::Minutes(1)).ok());
  hangs = false;
  backup.Close();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "the chunks of a base and of a large point are uploaded in parallel",
                 "[backup][once]") {
  std::atomic<int> arrived = 0;
  store->before = [&](std::string_view method, const std::string& name) {
    if (method != "PUT" || !name.starts_with("chunks")) return absl::OkStatus();
    ++arrived;
    return Eventually([&] { return arrived >= 3; }) ? absl::OkStatus()
                                                    : absl::AbortedError("alone");
  };
  ContinuousBackupOptions options = BackupOptions();
  options.clock = Clock::System();
  for (int run = 0; run < 2; ++run) {
    Append(std::string(400'000, 'v'), 45);
    arrived = 0;
    StartBackup(options);
    Must(backup.CatchUp(absl::Minutes(2)));
    backup.Close();
    CHECK(arrived >= 3);
  }
  CHECK(RestoredState() == StateOf(&log));
}

// A restore reads the chunks in the order of their names. The last three are unavailable.
struct LargeStore : ShippedLog {
  LargeStore() {
    Append(std::string(100'000, 'v'), 150);
    Open();
    Ship();
    std::vector<std::string> chunks = Objects("chunks");
    std::erase_if(chunks,
                  [this](const std::string& path) { return disk.Contents(path).size() < 50'000; });
    store->before = [this, last = std::set(chunks.end() - 3, chunks.end())](
                        std::string_view, const std::string& name) {
      chunks_read += name.starts_with("chunks/") ? 1 : 0;
      const bool is_last = std::ranges::any_of(
          last, [&name](const std::string& path) { return path.ends_with("store/" + name); });
      return is_last && clock.Now() < back_at ? absl::UnavailableError("SlowDown")
                                              : absl::OkStatus();
    };
  }

  std::atomic<int> chunks_read = 0;
  absl::Time back_at = absl::InfiniteFuture();
};

TEST_CASE_METHOD(LargeStore, "a restore waits for minutes while its store is unavailable",
                 "[backup][once]") {
  back_at = clock.Now() + absl::Minutes(2);
  CHECK(RestoredState() == StateOf(&log));
  CHECK_THAT(warnings, Catch::StartsWith("retrying for up to 5m: SlowDown"));
}

TEST_CASE_METHOD(LargeStore, "a restore that has given up resumes where it stopped",
                 "[backup][once]") {
  CheckFails(Restore().status(), absl::StatusCode::kUnavailable, "repeat the restore to resume it");
  const bool is_corrupt = GENERATE(false, true);
  const auto is_downloaded = [this](const std::string& path) {
    return path.find("restored.eventlog-restore.tmp/segments") != path.npos &&
           disk.Contents(path).size() > 50'000;
  };
  const std::vector<std::string> files = disk.Files();
  if (is_corrupt) disk.FlipBit(*std::ranges::find_if(files, is_downloaded), 5000);
  back_at = absl::InfinitePast();
  chunks_read = 0;
  CHECK(RestoredState() == StateOf(&log));
  CHECK(chunks_read == 1 + 3 + (is_corrupt ? 1 : 0));  // with the manifest
}

TEST_CASE_METHOD(ShippedLog, "FinishMaintenance does not repeat a slow expiry that fails",
                 "[backup]") {
  int deletions = 0;
  store->before = [&](std::string_view method, const std::string&) {
    if (method != "DELETE" || ++deletions > 20) return absl::OkStatus();
    clock.Advance(kKeep);
    return absl::PermissionDeniedError("denied");
  };
  while (deletions == 0) {
    Append("v");
    Ship();
    clock.Advance(kKeep / 2);
  }
  Must(backup.FinishMaintenance(absl::Minutes(1)));
  CHECK(deletions <= 3);
  CHECK_THAT(backup.Describe().warning, Catch::Contains("maintenance failed: denied"));
}

// A backup that resumes an existing store, and later uploads a new base and expires the old one.
struct FailingBackup : ShippedLog {
  ~FailingBackup() { backup = {}; }

  // Fails the first call, on the log or the store, whose kind is not in `tried`. Returns false if
  // there is none.
  bool Run(std::set<std::string>* tried) {
    Append("a");
    Open();
    Ship();
    files.Intercept([this, tried](const FaultFileSystem::Call& call) {
      const std::lock_guard lock(mutex);
      std::string kind = std::string(call.name) + call.path;
      std::erase_if(kind, [](char each) { return std::isxdigit(each) != 0; });
      kind += std::exchange(previous_kind, kind) + std::to_string(phase);
      if (has_failed || !tried->insert(kind).second) return absl::OkStatus();
      has_failed = true;
      return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call);
    });
    ContinuousBackupOptions options = BackupOptions();
    options.store = DirectoryStore("store", options.file_system = &files);
    for (const bool verify : {false, true}) {
      options.verify = verify;
      backup = ContinuousBackup::Start(options).value_or(ContinuousBackup());
      for (int i = 0; i < 2; ++i) {
        ++phase;
        Append("b");
        if (TryShip().ok()) REQUIRE(RestoredState() == StateOf(&log));
        clock.Advance(2 * kKeep);
        Must(log.RunMaintenance());
      }
      backup.FinishMaintenance(absl::Minutes(1)).IgnoreError();
    }
    backup.Close();
    Ship();
    REQUIRE(RestoredState() == StateOf(&log));
    return has_failed;
  }

  FaultFileSystem files{&disk};
  std::mutex mutex;
  std::string previous_kind;
  std::atomic<int> phase = 0;
  bool has_failed = false;
};

TEST_CASE("a backup stores only correct points, whichever file system call fails",
          "[backup][once]") {
  std::set<std::string> tried;
  while (FailingBackup().Run(&tried)) continue;
  CHECK(tried.size() > 50);
}

}  // namespace
}  // namespace eventlog::test
