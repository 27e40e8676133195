// Fails every system call of every scenario once with each possible error. By default only a sample
// is run. EVENTLOG_FAULT_EVERY=1 runs all, and EVENTLOG_FAULT_SEED=N selects another sample.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <set>
#include <string>

#include "eventlog/file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/paths.h"
#include "support/temp_dir.h"
#include "system/syscalls/syscall_faults.h"
#include "system/syscalls/system_calls.h"

namespace eventlog::test {
namespace {

uint64_t FromEnvironment(const char* name, uint64_t otherwise) {
  const char* const value = getenv(name);
  return value == nullptr ? otherwise : strtoull(value, nullptr, 10);
}

// Returns the undefined symbols of the library.
std::set<std::string> UndefinedNames() {
  FILE* const listed = popen(("nm -u " + BuiltPath("src/libeventlog.a")).c_str(), "r");
  REQUIRE(listed != nullptr);
  std::set<std::string> names;
  char line[4096];
  while (fgets(line, sizeof line, listed) != nullptr) {
    const std::string text(line, strcspn(line, "\n"));
    const std::size_t name = text.find("U ");
    if (name != text.npos) names.insert(text.substr(name + 2));
  }
  REQUIRE(pclose(listed) == 0);
  return names;
}

}  // namespace

TEST_CASE("a failing system call is tolerated or causes a documented error, and loses no data",
          "[syscalls][promise:system-calls]") {
  SyscallFaultOptions options;
  options.seed = FromEnvironment("EVENTLOG_FAULT_SEED", 1);
  options.every = static_cast<int64_t>(FromEnvironment("EVENTLOG_FAULT_EVERY", 60));
  if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
  SyscallFigures stats;
  for (const Scenario& scenario : Scenarios()) {
    const std::string wrong = FailEverySystemCall(scenario, options, &stats);
    if (!wrong.empty()) FAIL_CHECK(wrong);
  }
  WARN(fmt::format(
      "{} calls, {} fault points: {} absorbed, {} poisoned the log, {} prevented it from opening",
      stats.calls, stats.points, stats.absorbed, stats.stopped, stats.closed));
  CHECK(stats.points >= stats.calls / options.every);
  CHECK(stats.absorbed > 0);
  CHECK(stats.stopped > 0);
  CHECK(stats.closed > 0);
}

TEST_CASE("the fault injector detects an fsync error that is ignored", "[syscalls]") {
  const Scenario deaf = {"deaf", [](Application*) {
                           const TempDir directory;
                           const auto file = FileSystem::Posix()->OpenFile(
                               directory / "file", FileSystem::Open::kCreateNew);
                           if (file.ok()) (*file)->SyncData().IgnoreError();
                           return file.status();
                         }};
  SyscallFigures stats;
  CHECK_THAT(FailEverySystemCall(deaf, {}, &stats), Catch::Contains("the failure was swallowed"));
}

// If the library starts to use another such function, add it to the counted ones.
TEST_CASE("every libc file function that the library uses is wrapped for fault injection",
          "[syscalls]") {
  const std::set<std::string> taken = UndefinedNames();
  for (const std::string_view name : CountedFunctions()) {
    INFO(name);
    CHECK(taken.count(std::string(name)) == 1);
  }
  // Other libc functions that pass a path or a descriptor to the kernel.
  for (const char* other :
       {"openat64", "open64",   "creat",     "fopen",    "readv",           "preadv2",
        "writev",   "pwritev2", "sync",      "truncate", "posix_fallocate", "stat",
        "lstat",    "statx",    "flock",     "lockf",    "mkdir",           "opendir",
        "scandir",  "rename",   "symlinkat", "link",     "symlink",         "unlink",
        "remove",   "rmdir",    "chmod",     "fchmod",   "sendfile",        "copy_file_range",
        "msync"}) {
    INFO(other);
    CHECK(taken.count(other) == 0);
  }
}

}  // namespace eventlog::test
