// Selecting a point, and stores with missing or corrupt objects. [promise:point-in-time]
#include "components/continuous_backup/shipped_log.h"
#include "support/environment.h"
#include "support/paths.h"

namespace eventlog::test {
namespace {

using absl::StatusCode;

// The point 1 is the start point, and the points 2 to 7 have the states 0 to 5.
struct SixPoints : ShippedLog {
  SixPoints() {
    for (int i = 0; i < 6; ++i) {
      Append(std::string(100'000, static_cast<char>('a' + i)), 4);
      if (i == 0) Open();
      times.push_back(Ship());
      states.push_back(StateOf(&log));
    }
  }
  void CheckLoss(absl::Time at, const std::string& object, std::size_t last) {
    const absl::Status restored = Restore({.at = at}).status();
    CheckFails(restored, StatusCode::kDataLoss, object);
    CheckFails(restored, StatusCode::kDataLoss,
               "last restorable time before it is " + TimeText(times[last]));
    CHECK(absl::IsNotFound(disk.List("restored").status()));
    CHECK(RestoredState(times[last]) == states[last]);
  }

  std::vector<absl::Time> times;
  std::vector<LogState> states;
};

TEST_CASE_METHOD(SixPoints, "a restore selects the last point at or before its time", "[backup]") {
  for (std::size_t i = 0; i < times.size(); ++i) {
    CHECK(RestoredState(times[i]) == states[i]);
    CHECK(Must(Restore({.at = times[i] + absl::Milliseconds(999)})).time == times[i]);
  }
  CheckFails(Restore({.at = times[0] - absl::Milliseconds(1)}).status(), StatusCode::kOutOfRange,
             "oldest restorable time of store is " + TimeText(times[0]));
}

TEST_CASE_METHOD(SixPoints, "a restore reports its progress, and writes nothing to the store",
                 "[backup]") {
  store->before = [](std::string_view method, const std::string&) {
    return method == "GET" || method == "LIST" ? absl::OkStatus() : absl::PermissionDeniedError("");
  };
  std::vector<int64_t> done;
  const RestorePoint point =
      Must(Restore({.on_progress = [&](int64_t bytes, int64_t) { done.push_back(bytes); }}));
  CHECK(done.size() > 6);
  CHECK(std::ranges::is_sorted(done));
  CHECK(done.back() == point.bytes);
  CHECK(point.bytes > 2'400'000);
}

TEST_CASE_METHOD(SixPoints, "a restore does not overwrite a log", "[backup]") {
  CheckFails(
      RestoreFromStore({.store = store, .directory = "log", .resume = true, .file_system = &disk})
          .status(),
      StatusCode::kAlreadyExists, "must be missing or empty");
  Append("still not fenced");
  Ship();
}

TEST_CASE_METHOD(SixPoints, "a missing or corrupt point names the last restorable time",
                 "[backup]") {
  const int64_t number = GENERATE(3, 5, 7);
  const int fault = GENERATE(0, 1, 2, 3);
  const std::string path = PointPath(number);
  if (fault == 0 && number == 7) return;  // nothing shows that it existed
  if (fault == 0) disk.Delete(path);
  if (fault == 1) disk.FlipBit(path, 200);
  if (fault == 2) disk.FlipBit(path, 100'000);
  if (fault == 3) disk.Replace(path, disk.Contents(PointPath(number - 1)));
  const auto lost = static_cast<std::size_t>(number - 2);
  CheckLoss(absl::InfiniteFuture(), path, lost - 1);
  CheckLoss(times[lost], path, lost - 1);
}

TEST_CASE_METHOD(SixPoints, "several missing points name a time that is restorable", "[backup]") {
  for (const int64_t number : {4, 5}) disk.Delete(PointPath(number));
  CheckLoss(absl::InfiniteFuture(), PointPath(4), 1);
  CheckLoss(times[3], PointPath(5), 1);
}

TEST_CASE_METHOD(SixPoints, "a missing or corrupt chunk names the last restorable time",
                 "[backup]") {
  const std::vector<std::string> old = Objects("chunks");
  StartNewBase();
  for (const std::string& path : Objects("chunks")) {
    const std::string bytes = disk.Contents(path);
    disk.FlipBit(path, 99);
    if (std::ranges::count(old, path) == 0) {
      CheckLoss(absl::InfiniteFuture(), path.substr(path.find("chunks")), 5);
    } else {
      CheckFails(Restore({.at = times[5]}).status(), StatusCode::kDataLoss, "No earlier time");
    }
    disk.Replace(path, bytes);
  }
}

TEST_CASE_METHOD(SixPoints,
                 "a backup uploads missing chunks again, and corrupt ones if it verifies",
                 "[backup]") {
  const bool verifies = GENERATE(false, true);
  const std::string largest = LargestObject("chunks");
  const bool truncates = GENERATE(false, true);
  if (truncates) {
    disk.Replace(largest, disk.Contents(largest).substr(0, 1000));
  } else {
    verifies ? disk.FlipBit(largest, 9999) : disk.Delete(largest);
  }
  ContinuousBackupOptions options = BackupOptions();
  options.verify = verifies;
  StartBackup(options);
  Ship();
  CHECK_THAT(backup.Describe().warning,
             Catch::Contains("store had missing or corrupt objects (1)"));
  CHECK(RestoredState() == states.back());
}

TEST_CASE_METHOD(SixPoints, "a running backup replaces objects that a lifecycle rule has deleted",
                 "[backup]") {
  const int which = GENERATE(0, 1, 2);
  const std::string deleted = which == 2 ? PointPath(4) : Objects("chunks")[which == 0 ? 0 : 1];
  disk.Delete(deleted);
  clock.Advance(kKeep / 4);
  Ship();
  Ship();
  CHECK_THAT(backup.Describe().warning, Catch::Contains("have disappeared"));
  CHECK(RestoredState() == states.back());
}

TEST_CASE_METHOD(SixPoints, "CheckStore finds a missing or truncated object of the newest point",
                 "[backup]") {
  std::vector<std::string> needed = Objects("chunks");
  needed.push_back(PointPath(4));
  for (const std::string& path : needed) {
    Must(disk.Rename(path, "aside"));
    CheckFails(CheckStore({.store = store}).status(), StatusCode::kDataLoss,
               path.substr(path.find("store/")));
    Must(disk.Rename("aside", path));
    const std::string bytes = disk.Contents(path);
    disk.Replace(path, bytes.substr(0, bytes.size() - 1));
    CHECK(ReasonOf(CheckStore({.store = store}).status()) == ErrorReason::kCorruptData);
    disk.Replace(path, bytes);
    Must(CheckStore({.store = store}));
  }
}

TEST_CASE_METHOD(SixPoints, "a point that expires during its restore is not reported as corrupt",
                 "[backup]") {
  const auto expire = [this](int64_t bytes, int64_t) {
    for (int i = 0; i < 4 && bytes == 0; ++i) {
      clock.Advance(kKeep);
      Append("later");
      Ship();
    }
  };
  CheckFails(Restore({.at = times[2], .on_progress = expire}).status(), StatusCode::kOutOfRange,
             "expired during the restore");
}

TEST_CASE_METHOD(SixPoints, "a backup continues after a corrupt newest point", "[backup]") {
  disk.FlipBit(PointPath(7), 200);
  backup.Close();
  Ship();
  CHECK(RestoredState() == states.back());
}

TEST_CASE_METHOD(ShippedLog,
                 "retention applies to an old point only a day after it is opened for writing",
                 "[backup]") {
  const Topic topic = Must(log.OpenTopic("t", {.retention = absl::Hours(1)}));
  Ship();
  Must(topic.Append({.value = "old"}));
  Ship();
  Must(Restore({.directory = "fresh"}));
  Open("fresh");
  Must(log.RunMaintenance());
  CHECK(ReadTopic(&log, "t").size() == 1);

  clock.Advance(absl::Hours(24 * 30));
  Must(Restore());
  LogOptions inspected = OptionsFor("restored");
  inspected.open_mode = OpenMode::kReadOnly;
  log = OpenLog(inspected);
  CHECK(ReadTopic(&log, "t").size() == 1);
  Open("restored");
  Must(log.RunMaintenance());
  CHECK(ReadTopic(&log, "t").size() == 1);
  clock.Advance(absl::Hours(25));
  Must(log.RunMaintenance());
  CHECK(ReadTopic(&log, "t").empty());
}

// With EVENTLOG_UPDATE_GOLDEN=1, writes the store of the newest version instead.
TEST_CASE_METHOD(ShippedLog, "a store of each format version is restored and continued",
                 "[backup]") {
  const int version = GENERATE(1, 2);
  const std::string golden = SourcePath("tests/support/golden/store_v" + std::to_string(version));
  if (version == internal::kPointFormat.version &&
      FromEnvironment("EVENTLOG_UPDATE_GOLDEN", 0) == 1) {
    Append("sealed");
    Open();
    Append("journaled");
    Ship();
    backup.Close();
    Append("added");
    Ship();
    CopyDirectory(&disk, "store", FileSystem::Posix(), golden);
    return;
  }
  CopyDirectory(FileSystem::Posix(), golden, &disk, "store");
  log = Log();
  Must(Restore({.directory = "log", .resume = true}));
  Open();
  CHECK(ReadTopic(&log, "t") == std::vector<std::string>{"sealed", "journaled", "added"});
  Append("new");
  Ship();
  CHECK(RestoredState() == StateOf(&log));
}

}  // namespace
}  // namespace eventlog::test
