// Two backups of one store, and logs that do not continue it. [promise:backup-fence]
#include "components/continuous_backup/shipped_log.h"

namespace eventlog::test {
namespace {

using State = ContinuousBackupDescription::State;
using absl::StatusCode;

TEST_CASE_METHOD(ShippedLog, "a second backup fences the first", "[backup]") {
  Append("a");
  Ship();
  ContinuousBackup first = std::move(backup);
  StartBackup(BackupOptions());
  Ship();
  Append("b");
  const auto objects = Objects();
  CheckFails(first.CatchUp(absl::Minutes(1)), StatusCode::kAborted, "fenced");
  CHECK(first.Describe().state == State::kFenced);
  CHECK(Objects() == objects);
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a paused backup is still fenced after its successor's points expired",
                 "[backup]") {
  Append("a");
  Ship();
  ContinuousBackup paused = std::move(backup);
  StartBackup(BackupOptions());
  for (int i = 0; i < 20; ++i) {
    Append("b");
    Ship();
    clock.Advance(kKeep / 2);
  }
  REQUIRE(absl::IsNotFound(store->Get(internal::PointName(4), 1).status()));
  CheckFails(paused.CatchUp(absl::Minutes(1)), StatusCode::kAborted, "fenced");
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "a fenced backup's expiry deletes nothing that its successor needs",
                 "[backup]") {
  ContinuousBackupOptions options = BackupOptions();
  options.store = DirectoryStore("store", &disk);
  ContinuousBackup successor = Must(ContinuousBackup::Start(options));
  bool has_taken_over = false;
  store->before = [&](std::string_view method, const std::string&) {
    if (method != "DELETE" || std::exchange(has_taken_over, true)) return absl::OkStatus();
    Append(std::string(100'000, 'n'), 10);
    return successor.CatchUp(absl::Minutes(1));
  };
  StartBackup(BackupOptions());
  while (!has_taken_over) {
    Append(std::string(100'000, 'o'), 2);
    Must(TryShip());
    clock.Advance(kKeep / 2);
  }
  store->before = nullptr;
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "an idle backup notices that it was fenced", "[backup]") {
  Ship();
  Must(Restore({.resume = true}));
  clock.Advance(kKeep / 4);
  TryShip().IgnoreError();
  CHECK(backup.Describe().state == State::kFenced);
}

TEST_CASE_METHOD(ShippedLog,
                 "a resumed log continues the backup, and older history stays restorable",
                 "[backup]") {
  std::map<absl::Time, LogState> history;
  for (int generation = 1; generation <= 3; ++generation) {
    Append("kept " + std::to_string(generation));
    const absl::Time good = Ship();
    history[good] = StateOf(&log);
    Append("abandoned " + std::to_string(generation));
    const absl::Time bad = Ship();
    history[bad] = StateOf(&log);
    log = Log();
    CHECK(Must(Restore({.directory = "log", .at = good, .resume = true})).generation == generation);
    backup.Close();
    Open();
    CHECK(StateOf(&log) == history[good]);
  }
  Append("last");
  const absl::Time last = Ship();
  history[last] = StateOf(&log);
  CHECK(ReadTopic(&log, "t") == std::vector<std::string>{"kept 1", "kept 2", "kept 3", "last"});
  for (const auto& [time, state] : history) CHECK(RestoredState(time) == state);
}

TEST_CASE_METHOD(
    ShippedLog,
    "the changes that a resumed restore has abandoned do not return in the next restore",
    "[backup]") {
  Append("kept");
  const absl::Time good = Ship();
  const LogState kept = StateOf(&log);
  Append("abandoned");
  Ship();
  log = Log();
  backup.Close();
  Must(Restore({.directory = "log", .at = good, .resume = true}));
  CHECK(RestoredState() == kept);
}

TEST_CASE_METHOD(ShippedLog, "only the log that was resumed last can continue the backup",
                 "[backup]") {
  Append("a");
  Ship();
  Must(Restore({.directory = "drill"}));
  Must(Restore({.directory = "first", .resume = true}));
  Must(Restore({.directory = "second", .resume = true}));
  Append("b");
  CheckFails(TryShip(), StatusCode::kAborted, "fenced");
  const auto objects = Objects();
  for (const std::string directory : {"log", "drill", "first"}) {
    Open(directory);
    StartBackup(BackupOptions(directory));
    CheckFails(TryShip(), StatusCode::kAborted, "a restored log has taken over");
  }
  CHECK(Objects() == objects);
  StartBackup(BackupOptions("second"));
  Ship();
}

TEST_CASE_METHOD(ShippedLog, "the copy of a drill takes over the store only with force",
                 "[backup]") {
  Append("a");
  Ship();
  Must(Restore({.directory = "drill"}));
  Open("drill");
  Append("only in the drill");
  ContinuousBackupOptions options = BackupOptions("drill");
  StartBackup(options);
  CheckFails(TryShip(), StatusCode::kFailedPrecondition, "restored without --resume");
  options.force = true;
  StartBackup(options);
  Ship();
  CHECK(Must(Restore()).generation == 2);
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(ShippedLog, "an older or an empty log does not replace the backup", "[backup]") {
  const bool keeps_running = GENERATE(false, true);
  const bool is_empty = GENERATE(false, true);
  Append("a");
  Open();
  CopyDirectory(&disk, "log", &disk, "snapshot");
  Append("b");
  Open();
  Ship();
  const LogState newest = StateOf(&log);
  log = Log();
  CopyDirectory(&disk, "snapshot", &disk, "log");
  if (is_empty) Must(internal::RemoveTree(&disk, "log", /*depth=*/2));
  for (int i = 0; i < 3; ++i) Open();  // so that its leader epoch is not lower
  if (!keeps_running) StartBackup(BackupOptions());
  CheckFails(TryShip(), StatusCode::kFailedPrecondition,
             is_empty ? "backup of another log" : "t-0 ends at offset 1 instead of 2");
  CHECK(RestoredState() == newest);
}

TEST_CASE_METHOD(ShippedLog, "a store that overwrites objects is rejected", "[backup]") {
  store->overwrites = true;
  StartBackup(BackupOptions());
  CheckFails(TryShip(), StatusCode::kFailedPrecondition, "If-None-Match");
}

}  // namespace
}  // namespace eventlog::test
