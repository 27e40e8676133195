// What the file system of Windows does differently. file_system_contract_test.cc covers the rest.
#include <thread>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "io/absolute_path.h"
#include "io/directory_lock.h"
#include "io/durable_file.h"
#include "io/presence.h"
#include "os/windows/handles.h"
#include "support/catch.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::internal {
namespace {

FileSystem* const files = FileSystem::Posix();

TEST_CASE("a log works at a long path with backslashes and characters beyond ASCII", "[windows]") {
  const test::TempDir parent;
  std::string directory = AbsolutePath(parent / "J\u00f6rg \u6771\u4eac \U0001f4e6");
  for (int i = 0; i < 3; ++i) directory += "/" + std::string(100, 'x');
  std::replace(directory.begin(), directory.end(), '/', '\\');
  {
    Log log = test::OpenLog({.directory = directory + "\\log\\"});
    REQUIRE(log.OpenTopic("con")->Append({.value = "lower"}).ok());
    REQUIRE(log.OpenTopic("CON")->Append({.value = "upper"}).ok());
    for (int i = 0; i < 2; ++i) REQUIRE(log.Backup(directory + "\\backup") == absl::Status());
    CHECK(absl::IsAlreadyExists(log.Backup(directory + "\\log\\backup")));
  }
  REQUIRE(Log::Restore(directory + "\\backup", directory + "\\restored") == absl::Status());
  Log restored = test::OpenLog({.directory = directory + "\\restored"});
  CHECK(test::ReadTopic(&restored, "con") == std::vector<std::string>{"lower"});
  CHECK(test::ReadTopic(&restored, "CON") == std::vector<std::string>{"upper"});
  CHECK(Log::Destroy(directory + "\\log") == absl::Status());
  CHECK(files->List(directory)->size() == 2);
}

TEST_CASE("a path that is not UTF-8 is rejected as such", "[windows]") {
  const test::TempDir parent;
  const absl::Status opened = Log::Open({.directory = parent / "J\xf6rg"}).status();
  CHECK(absl::IsInvalidArgument(opened));
  CHECK_THAT(opened.ToString(), Catch::Contains("not valid UTF-8"));
}

TEST_CASE("the name of a device is rejected as a log's directory", "[windows]") {
  const std::string name = GENERATE("NUL", "CON", "aux");
  const OpenMode mode = GENERATE(OpenMode::kCreateIfMissing, OpenMode::kExisting);
  const absl::Status opened = Log::Open({.directory = name, .open_mode = mode}).status();
  CHECK_THAT(opened.ToString(), Catch::Contains(name + ": Windows reserves this name"));
}

TEST_CASE("a log's directory can be renamed once its guests and readers are closed", "[windows]") {
  const test::TempDir parent;
  const std::string directory = parent / "log";
  Log owner = test::OpenLog({.directory = directory, .shared = true});
  REQUIRE(owner.OpenTopic("t")->Append({.value = "v"}).ok());
  Log guest = test::OpenLog({.directory = directory, .shared = true});
  Log reader = test::OpenLog({.directory = directory, .open_mode = OpenMode::kReadOnly});
  for (Log* log : {&reader, &guest, &owner}) {
    test::ReadTopic(log, "t");
    REQUIRE(log->Close().ok());
  }
  // Wine would rename it regardless, so check that no other handle exists.
  for (const std::string& path : {directory, directory + "/journal/00000000.journal"}) {
    CHECK(OpenHandle(path, GENERIC_READ, {.sharing = 0}).get() >= 0);
  }
  CHECK(files->Rename(directory, parent / "moved").ok());
}

TEST_CASE("AbsolutePath returns forward slashes, and a drive as the root", "[windows]") {
  CHECK(AbsolutePath(R"(C:\data\..\shop\)") == "C:/shop");
  CHECK(AbsolutePath(R"(\\?\C:\shop)") == "C:/shop");
  CHECK(AbsolutePath(R"(\\server\share\shop)") == "//server/share/shop");
  CHECK(AbsolutePath(R"(C:\)") == "C:");
  CHECK(IsRootDirectory(ParentDirectory("C:/shop")));
  CHECK(IdentityOf("C:") == IdentityOf("C:/"));
}

TEST_CASE("file operations wait for a scanner that does not share the file", "[windows]") {
  const test::TempDir parent;
  const std::string path = parent / "file";
  REQUIRE(ReplaceFile(files, path, "bytes").ok());
  const int operation = GENERATE(0, 1, 2);
  std::thread scanner([held = OpenHandle(path, GENERIC_READ, {.sharing = 0})] {
    absl::SleepFor(absl::Milliseconds(200));
  });
  CHECK(absl::Status() == (operation == 0
                               ? files->OpenFile(path, FileSystem::Open::kExisting).status()
                           : operation == 1 ? files->Rename(path, parent / "other")
                                            : files->Remove(path)));
  scanner.join();
}

TEST_CASE("a file that stays in use is reported as such", "[windows]") {
  const test::TempDir parent;
  REQUIRE(ReplaceFile(files, parent / "file", "bytes").ok());
  const OwnedDescriptor held = OpenHandle(parent / "file", GENERIC_READ, {.sharing = 0});
  const absl::Status removed = files->Remove(parent / "file");
  CHECK(absl::IsPermissionDenied(removed));
  CHECK_THAT(removed.ToString(), Catch::Contains("Windows error 32"));
}

TEST_CASE("a locked directory stays locked if its lock file is removed", "[windows]") {
  const test::TempDir directory;
  auto lock = test::Must(files->LockDirectory(directory.path()));
  CHECK(*FindPosixLockHolder(directory.path()) ==
        "process " + std::to_string(GetCurrentProcessId()));
  CHECK(ReasonOf(files->LockDirectory(directory.path()).status()) == ErrorReason::kLocked);
  // Wine defers the removal of a locked file, but not its rename.
  REQUIRE(files->Rename(directory / "lock", directory / "removed").ok());
  CHECK_THAT(files->LockDirectory(directory.path()).status().ToString(),
             Catch::Contains("the lock file was removed"));
  lock.reset();
  CHECK(*FindPosixLockHolder(directory.path()) == std::nullopt);
  CHECK(files->LockDirectory(directory.path()).ok());
}

TEST_CASE("the directory of an open log cannot be renamed", "[windows]") {
  const test::TempDir parent;
  Log log = test::OpenLog({.directory = parent / "log", .shared = GENERATE(false, true)});
  CHECK(absl::IsPermissionDenied(files->Rename(parent / "log", parent / "moved")));
  REQUIRE(log.Close().ok());
  CHECK(files->Rename(parent / "log", parent / "moved") == absl::Status());
}

TEST_CASE("Presence keeps the numbers of two directories apart", "[windows]") {
  const test::TempDir log;
  const auto lock = files->LockDirectory(log.path());
  std::optional<Presence> shown(log / "journal");
  shown->Show(Presence::kMaxNumber - 1);
  CHECK(Presence(log / "journal").HasOthersThan({1, 2}));
  CHECK_FALSE(Presence(log / "journal").HasOthersThan({1, Presence::kMaxNumber - 1}));
  CHECK_FALSE(Presence(log / "segments").HasOthersThan({}));
  shown.reset();
  CHECK_FALSE(Presence(log / "journal").HasOthersThan({}));
}

}  // namespace
}  // namespace eventlog::internal
