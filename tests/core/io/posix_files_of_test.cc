#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>

#include "core/io/file_io.h"
#include "io/posix_file_system.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

using test::Contents;
using test::MakeFile;
using test::RunInChild;
using test::TempDir;

// A directory "log" with the file "old".
struct RootedFiles {
  RootedFiles() {
    REQUIRE(mkdir(path.c_str(), 0700) == 0);
    REQUIRE(MakeFile(FileSystem::Posix(), path + "/old", "of the log") != nullptr);
    files = *PosixFilesOf(path);
  }
  TempDir directory;
  const std::string path = directory / "log";
  std::unique_ptr<FileSystem> files;
};

TEST_CASE("PosixFilesOf keeps using its directory after that is moved", "[io]") {
  RootedFiles log;
  REQUIRE(rename(log.path.c_str(), (log.directory / "moved").c_str()) == 0);
  REQUIRE(mkdir(log.path.c_str(), 0700) == 0);  // a new directory at the old path

  CHECK(Contents(log.files.get(), log.path + "/old") == "of the log");
  REQUIRE(MakeFile(log.files.get(), log.path + "/new", "") != nullptr);
  REQUIRE(log.files->CreateDirectory(log.path + "/segments").ok());
  REQUIRE(log.files->Rename(log.path + "/new", log.path + "/segments/new").ok());
  REQUIRE(log.files->Link(log.path + "/old", log.path + "/second").ok());
  CHECK(log.files->SyncDirectory(log.path).ok());
  CHECK(log.files->SyncDirectory(log.path + "/segments").ok());
  CHECK(log.files->Remove(log.path + "/old").ok());
  auto names = *log.files->List(log.path);
  std::sort(names.begin(), names.end());
  CHECK(names == std::vector<std::string>{"second", "segments"});
  CHECK(log.files->LockDirectory(log.path).ok());
  CHECK(access((log.directory / "moved/lock").c_str(), F_OK) == 0);
  CHECK(std::filesystem::is_empty(log.path));
}

TEST_CASE("PosixFilesOf resolves paths outside its directory normally", "[io]") {
  RootedFiles log;
  REQUIRE(MakeFile(log.files.get(), log.path + ".txt", "beside") != nullptr);
  CHECK(Contents(FileSystem::Posix(), log.path + ".txt") == "beside");
}

TEST_CASE("creating a file after the log's directory was removed fails and names that cause",
          "[io]") {
  RootedFiles log;
  std::filesystem::remove_all(log.path);
  const absl::Status status =
      log.files->OpenFile(log.path + "/new", FileSystem::Open::kCreateNew).status();
  CHECK(absl::IsNotFound(status));
  CHECK(status.ToString().find("the log's directory was removed") != std::string::npos);
}

TEST_CASE("a forked child keeps no file of the log open", "[io]") {
  RootedFiles log;
  const auto file = log.files->OpenFile(log.path + "/old", FileSystem::Open::kExisting);
  REQUIRE(file.ok());
  const auto lock = log.files->LockDirectory(log.path);
  REQUIRE(lock.ok());
  const auto open_below = [&] {
    int count = 0;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      std::error_code gone;
      const std::string target = std::filesystem::read_symlink(entry.path(), gone).string();
      count += target.starts_with(log.path) ? 1 : 0;
    }
    return count;
  };
  CHECK(open_below() == 4);
  CHECK(RunInChild(open_below) == 0);
  CHECK(open_below() == 4);
  char byte = 0;
  CHECK((*file)->ReadAt(0, absl::MakeSpan(&byte, 1)).ok());
  // Destroying inherited objects must not close descriptor numbers that the child has reused.
  CHECK(RunInChild([&] {
          const int own = open("/dev/null", O_RDONLY);
          log.files.reset();
          return fcntl(own, F_GETFD) != -1 ? 0 : 1;
        }) == 0);
}

}  // namespace
}  // namespace eventlog::internal
