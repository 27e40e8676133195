#include "inspect/log_metadata.h"

#include <string>

#include "engine/storage/destroy.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::inspect {
namespace {

TEST_CASE("a log that is being created or deleted is reported as missing, not as corrupt",
          "[inspect]") {
  const test::TempDir directory;
  const std::string path = directory / "log";
  FaultFileSystem files(FileSystem::Posix());
  int there = 0;
  int missing = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const absl::Status opened = LogMetadata::Open(FileSystem::Posix(), path).status();
    INFO("before " << call.name << " of " << call.path << ": " << opened.ToString());
    CHECK((opened.ok() || ReasonOf(opened) == ErrorReason::kDirectoryNotFound));
    ++(opened.ok() ? there : missing);
    return absl::OkStatus();
  });
  {
    auto log = test::Must(
        Log::Open({.directory = path, .background_thread = false, .file_system = &files}));
    REQUIRE(log.OpenTopic("t").ok());
  }
  CHECK(there > 0);
  CHECK(missing > 0);
  there = missing = 0;
  REQUIRE(internal::DestroyLog(&files, path).ok());
  CHECK(there > 0);
  CHECK(missing > 0);
}

TEST_CASE("LogMetadata reports a checkpoint that is missing or belongs to another log",
          "[inspect]") {
  const test::TempDir directory;
  for (const char* const name : {"a", "b"}) {
    auto log = Log::Open({.directory = directory / name});
    REQUIRE(log->OpenTopic("t").ok());
  }
  const auto reason = [&] {
    return ReasonOf(LogMetadata::Open(FileSystem::Posix(), directory / "a").status());
  };
  CHECK(reason() == ErrorReason::kNone);
  test::WriteFileText(directory / "a/checkpoint", test::ReadFileText(directory / "b/checkpoint"));
  CHECK(reason() == ErrorReason::kCorruptData);
  std::filesystem::remove(directory / "a/checkpoint");
  CHECK(reason() == ErrorReason::kDurableDataMissing);
}

TEST_CASE("LogMetadata::Refresh fails after the log is replaced by a backup or an older copy",
          "[inspect]") {
  const test::TempDir directory;
  const std::string path = directory / "log";
  const auto write = [&] {
    auto log = Log::Open({.directory = path});
    REQUIRE(log->OpenTopic("t")->Append({.value = "v"}).ok());
    return *std::move(log);
  };
  Log log = write();
  const bool is_backup = GENERATE(true, false);
  if (is_backup) REQUIRE(log.Backup(directory / "copy").ok());
  REQUIRE(log.Close().ok());
  if (!is_backup) {
    std::filesystem::copy(path, directory / "copy", std::filesystem::copy_options::recursive);
  }
  log = write();
  const auto metadata = test::Must(LogMetadata::Open(FileSystem::Posix(), path));
  REQUIRE(log.Close().ok());
  log = write();
  CHECK((metadata)->Refresh().ok());
  REQUIRE(log.Close().ok());

  std::filesystem::rename(path, directory / "broken");
  std::filesystem::rename(directory / "copy", path);
  if (is_backup) test::TurnIntoLog(path);
  for (int look = 0; look < 2; ++look) {
    const absl::Status refreshed = (metadata)->Refresh();
    INFO(refreshed);
    CHECK(ReasonOf(refreshed) == ErrorReason::kDirectoryNotFound);
    for (int i = 0; i < 5; ++i) REQUIRE(write().Close().ok());  // the copy overtakes the old log
  }
  CHECK(LogMetadata::Open(FileSystem::Posix(), path).ok());
}

}  // namespace
}  // namespace eventlog::inspect
