#include "io/directory_lock.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>

#include <filesystem>
#include <optional>
#include <string>

#include "core/io/file_io.h"
#include "eventlog/errors.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/log_files.h"
#include "support/must.h"
#include "support/skip.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

using test::RunInChild;
using test::TempDir;

bool IsLocked(const absl::Status& status) { return ReasonOf(status) == ErrorReason::kLocked; }

bool Says(const absl::Status& status, const std::string& text) {
  return status.ToString().find(text) != std::string::npos;
}

// A process that holds the lock of a directory until it is destroyed.
class Holder {
 public:
  explicit Holder(const std::string& path) {
    int ready[2];
    REQUIRE(pipe(ready) == 0);
    pid_ = fork();
    REQUIRE(pid_ >= 0);
    if (pid_ == 0) {
      const auto lock = FileSystem::Posix()->LockDirectory(path);
      const char answer = lock.ok() ? '1' : '0';
      if (write(ready[1], &answer, 1) == 1) pause();
      _exit(0);
    }
    char answer = '0';
    REQUIRE(read(ready[0], &answer, 1) == 1);
    REQUIRE(answer == '1');
    close(ready[0]);
    close(ready[1]);
  }
  ~Holder() {
    kill(pid_, SIGKILL);
    waitpid(pid_, nullptr, 0);
  }
  pid_t pid() const { return pid_; }

 private:
  pid_t pid_ = 0;
};

constexpr uid_t kNobody = 65534;

}  // namespace

TEST_CASE("locking a directory held by another process fails and names its pid", "[io]") {
  TempDir directory;
  {
    const Holder holder(directory.path());
    const auto status = FileSystem::Posix()->LockDirectory(directory.path()).status();
    CHECK(IsLocked(status));
    CHECK(absl::IsFailedPrecondition(status));
    CHECK(Says(status, fmt::format("process {}", holder.pid())));
  }
  CHECK(FileSystem::Posix()->LockDirectory(directory.path()).ok());  // the kill released the lock
}

TEST_CASE("FindPosixLockHolder finds the holder without acquiring the lock", "[io]") {
  TempDir directory;
  CHECK(FindPosixLockHolder(directory.path()).value() == std::nullopt);
  CHECK(absl::IsNotFound(FindPosixLockHolder(directory / "none").status()));
  {
    const Holder holder(directory.path());
    CHECK(FindPosixLockHolder(directory.path()).value() == fmt::format("process {}", holder.pid()));
    CHECK(IsLocked(FileSystem::Posix()->LockDirectory(directory.path()).status()));
  }
  CHECK(FindPosixLockHolder(directory.path()).value() == std::nullopt);
  auto lock = FileSystem::Posix()->LockDirectory(directory.path());
  REQUIRE(lock.ok());
  CHECK(FindPosixLockHolder(directory.path()).value() == fmt::format("process {}", getpid()));
}

TEST_CASE("IsPosixLogOpen is true only if the checkpoint was written after the lock was acquired",
          "[io]") {
  TempDir directory;
  const std::string checkpoint = directory / "checkpoint";
  const auto write_at = [&](int64_t seconds_from_now) {
    test::WriteFileText(checkpoint, "");
    const timespec at = {.tv_sec = time(nullptr) + seconds_from_now, .tv_nsec = 0};
    const timespec times[] = {at, at};
    REQUIRE(utimensat(AT_FDCWD, checkpoint.c_str(), times, 0) == 0);
  };
  CHECK_FALSE(IsPosixLogOpen(directory / "none"));
  write_at(100);
  CHECK_FALSE(IsPosixLogOpen(directory.path()));
  const Holder holder(directory.path());
  CHECK(IsPosixLogOpen(directory.path()));
  write_at(-100);
  CHECK_FALSE(IsPosixLogOpen(directory.path()));
  std::filesystem::remove(checkpoint);
  CHECK_FALSE(IsPosixLogOpen(directory.path()));
}

TEST_CASE("a directory lock excludes other processes until it is released", "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  const auto refused_in_child = [&] {
    const pid_t parent = getpid();
    return RunInChild([&] {
      const auto status = FileSystem::Posix()->LockDirectory(directory.path()).status();
      if (status.ok()) return 0;
      return IsLocked(status) && Says(status, std::to_string(parent)) ? 1 : 2;
    });
  };
  CHECK(refused_in_child() == 1);
  lock.reset();
  CHECK(refused_in_child() == 0);
}

TEST_CASE("a second lock in the same process fails and names the process's pid", "[io]") {
  TempDir directory;
  REQUIRE(symlink(directory.path().c_str(), (directory / "again").c_str()) == 0);
  const auto lock = FileSystem::Posix()->LockDirectory(directory.path());
  REQUIRE(lock.ok());
  const auto status = FileSystem::Posix()->LockDirectory(directory / "again").status();
  CHECK(IsLocked(status));
  CHECK(Says(status, "in this process (pid " + std::to_string(getpid())));
  // Removing the lock file does not allow a second lock in this process either.
  REQUIRE(unlink((directory / "lock").c_str()) == 0);
  CHECK(IsLocked(FileSystem::Posix()->LockDirectory(directory.path()).status()));
}

TEST_CASE("a forked child does not keep the directory lock held after its parent releases it",
          "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  int stop[2];
  REQUIRE(pipe(stop) == 0);
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    close(stop[1]);
    char byte;
    _exit(static_cast<int>(read(stop[0], &byte, 1)));  // until the parent closes its end
  }
  lock.reset();
  CHECK(FileSystem::Posix()->LockDirectory(directory.path()).ok());
  close(stop[1]);
  close(stop[0]);
  waitpid(child, nullptr, 0);
}

TEST_CASE("a child that outlives its killed parent does not hold the lock", "[io]") {
  TempDir directory;
  int stop[2];
  int runs[2];
  REQUIRE(pipe(stop) == 0);
  REQUIRE(pipe(runs) == 0);
  CHECK(RunInChild([&] {
          const auto lock = FileSystem::Posix()->LockDirectory(directory.path());
          if (!lock.ok()) return 1;
          const pid_t child = fork();
          if (child == 0) {
            close(stop[1]);
            char byte = 'x';
            if (write(runs[1], &byte, 1) != 1) _exit(1);
            _exit(static_cast<int>(read(stop[0], &byte, 1)));  // until the test closes its end
          }
          char byte;
          if (read(runs[0], &byte, 1) != 1) return 2;
          kill(getpid(), SIGKILL);
          return 3;
        }) == test::kDiedOfSignal);
  CHECK(FileSystem::Posix()->LockDirectory(directory.path()).ok());
  for (const int end : {stop[0], stop[1], runs[0], runs[1]}) close(end);
}

TEST_CASE("destroying an inherited lock in a child does not release the parent's lock", "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  CHECK(RunInChild([&] {
          lock.reset();
          return 0;
        }) == 0);
  CHECK(RunInChild([&] {
          return IsLocked(FileSystem::Posix()->LockDirectory(directory.path()).status());
        }) == 1);
}

TEST_CASE("a child of a raw clone does not release its parent's lock", "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  // A raw clone runs no fork handlers.
  const auto child = static_cast<pid_t>(syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0));
  if (child == 0) {
    lock.reset();
    syscall(SYS_exit_group, 0);
  }
  waitpid(child, nullptr, 0);
  CHECK(RunInChild([&] {
          return IsLocked(FileSystem::Posix()->LockDirectory(directory.path()).status());
        }) == 1);
}

TEST_CASE("a child can acquire a lock that its parent has released", "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  int dropped[2];
  REQUIRE(pipe(dropped) == 0);
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    char byte;
    if (read(dropped[0], &byte, 1) != 1) _exit(1);
    auto own = FileSystem::Posix()->LockDirectory(directory.path());
    if (!own.ok()) _exit(2);
    lock.reset();  // destroying the inherited lock must not release the child's own
    _exit(IsLocked(FileSystem::Posix()->LockDirectory(directory.path()).status()) ? 0 : 3);
  }
  lock.reset();
  CHECK(write(dropped[1], "x", 1) == 1);
  int status = 0;
  waitpid(child, &status, 0);
  CHECK(status == 0);
  close(dropped[0]);
  close(dropped[1]);
}

TEST_CASE("the lock file contains the pid and remains after unlocking", "[io]") {
  TempDir directory;
  auto lock = test::Must(FileSystem::Posix()->LockDirectory(directory.path()));
  CHECK(test::Contents(FileSystem::Posix(), directory / "lock") == fmt::format("{}\n", getpid()));
  struct stat status;
  REQUIRE(stat((directory / "lock").c_str(), &status) == 0);
  CHECK((status.st_mode & 07777) == 0600);
  lock.reset();
  CHECK(access((directory / "lock").c_str(), F_OK) == 0);
}

TEST_CASE("removing the lock file does not let another process acquire the lock", "[io]") {
  TempDir directory;
  std::optional<Holder> holder(directory.path());
  const std::string file = directory / "lock";
  for (const bool made_again : {false, true, false}) {
    REQUIRE(unlink(file.c_str()) == 0);
    if (made_again) REQUIRE(test::MakeFile(FileSystem::Posix(), file, "") != nullptr);
    CHECK(*FindPosixLockHolder(directory.path()) == "another process");
    const auto refused = FileSystem::Posix()->LockDirectory(directory.path()).status();
    CHECK(IsLocked(refused));
    CHECK(Says(refused, "lock file was removed"));
  }
  holder.reset();
  CHECK(*FindPosixLockHolder(directory.path()) == std::nullopt);
  CHECK(FileSystem::Posix()->LockDirectory(directory.path()).ok());
}

TEST_CASE("a lock file without a valid pid is reported as held by another process", "[io]") {
  TempDir directory;
  const Holder holder(directory.path());
  for (const char* text : {"", "12345678901234567890123", "abc\n", "-5\n", "42"}) {
    const int fd = open((directory / "lock").c_str(), O_WRONLY | O_TRUNC);
    REQUIRE(write(fd, text, std::string(text).size()) >= 0);
    close(fd);
    const auto status = FileSystem::Posix()->LockDirectory(directory.path()).status();
    CHECK(IsLocked(status));
    CHECK(Says(status, "another process"));
  }
}

TEST_CASE("locking fails for a regular file or a missing path", "[io]") {
  TempDir directory;
  REQUIRE(test::MakeFile(FileSystem::Posix(), directory / "file", "") != nullptr);
  const auto file = FileSystem::Posix()->LockDirectory(directory / "file").status();
  CHECK(absl::IsFailedPrecondition(file));
  CHECK(Says(file, "Not a directory"));
  CHECK(absl::IsNotFound(FileSystem::Posix()->LockDirectory(directory / "none").status()));
}

TEST_CASE("a world-writable or group-writable directory can be locked", "[io]") {
  TempDir directory;
  for (const mode_t mode : {0777U, 01777U, 02775U}) {
    REQUIRE(chmod(directory.path().c_str(), mode) == 0);
    CHECK(FileSystem::Posix()->LockDirectory(directory.path()).ok());
  }
}

TEST_CASE("a lock file that is a symbolic link is not followed", "[io]") {
  TempDir directory;
  REQUIRE(symlink("elsewhere", (directory / "lock").c_str()) == 0);
  CHECK(absl::IsFailedPrecondition(FileSystem::Posix()->LockDirectory(directory.path()).status()));
  CHECK(access((directory / "elsewhere").c_str(), F_OK) != 0);
}

TEST_CASE("locking fails without write permission or if another user owns the log", "[io]") {
  if (geteuid() != 0) return test::Skip("needs root");
  TempDir directory;
  REQUIRE(chmod(directory.path().c_str(), 0711) == 0);
  const std::string path = directory / "theirs";
  REQUIRE(mkdir(path.c_str(), 0500) == 0);
  REQUIRE(chown(path.c_str(), kNobody, kNobody) == 0);
  const auto lock_as_nobody = [&] {
    return RunInChild([&] {
      if (setuid(kNobody) != 0) return 100;
      return static_cast<int>(FileSystem::Posix()->LockDirectory(path).status().code());
    });
  };
  CHECK(lock_as_nobody() == static_cast<int>(absl::StatusCode::kPermissionDenied));
  REQUIRE(chmod(path.c_str(), 0700) == 0);
  CHECK(lock_as_nobody() == 0);
  const auto is_foreign = [&path] {
    const auto foreign = FileSystem::Posix()->LockDirectory(path).status();
    return absl::IsPermissionDenied(foreign) && Says(foreign, "belongs to user 65534");
  };
  CHECK(is_foreign());
  REQUIRE(test::MakeFile(FileSystem::Posix(), path + "/checkpoint", "") != nullptr);
  REQUIRE(chown((path + "/checkpoint").c_str(), kNobody, kNobody) == 0);
  REQUIRE(unlink((path + "/lock").c_str()) == 0);
  CHECK(is_foreign());
  // a lock file of root would lock out the user
  CHECK(access((path + "/lock").c_str(), F_OK) != 0);
  REQUIRE(test::MakeFile(FileSystem::Posix(), path + "/lock", "") != nullptr);
  // the owner of the lock file may open the log
  CHECK(FileSystem::Posix()->LockDirectory(path).ok());
}

}  // namespace eventlog::internal
