// Kills processes at random moments. A failure prints its seed. EVENTLOG_KILL_SEED=N starts with
// that seed, and EVENTLOG_KILL_LOGS=N runs N times 50 kills.
#include <unistd.h>

#include <filesystem>
#include <random>
#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/forgetful_files.h"
#include "support/lab/kills.h"

namespace eventlog::test {
namespace {

// Prefers tmpfs, which is fast and preserves as much after a kill as a disk does.
std::string LogPath() {
  return fmt::format("{}/eventlog-kills-{}", access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp",
                     getpid());
}

}  // namespace

TEST_CASE("killing a process at any moment loses no acknowledged record and invents no record",
          "[crash]") {
  const bool threads = GENERATE(false, true);
  const uint64_t first = FromEnvironment("EVENTLOG_KILL_SEED", 1);
  KillStats stats;
  for (uint64_t seed = first; seed < first + FromEnvironment("EVENTLOG_KILL_LOGS", 1); ++seed) {
    const std::string wrong =
        RunKills({.directory = LogPath(), .seed = seed, .threads = threads}, &stats);
    if (!wrong.empty()) FAIL(wrong);
  }
  WARN(fmt::format("{} kills, {} of them before the log was open, {} facts, {} records checked",
                   stats.kills, stats.in_recovery, stats.facts, stats.records_verified));
  CHECK(stats.in_recovery < stats.kills);
  CHECK(stats.records_verified > 0);
}

TEST_CASE("the kill test detects omitted journal writes", "[crash]") {
  std::mt19937_64 dice(1);
  ForgetfulFiles files(FileSystem::Posix(), [&](std::string_view call, const std::string& path) {
    return call == "WriteAt" && path.find("/journal") != path.npos && dice() % 20 == 0;
  });
  KillStats stats;
  std::string wrong;
  for (uint64_t seed = 1; seed < 20 && wrong.empty(); ++seed) {
    wrong = RunKills({.directory = LogPath(), .seed = seed, .files = &files}, &stats);
  }
  std::filesystem::remove_all(LogPath());  // a failed run keeps its files
  CHECK(wrong != "");
}

}  // namespace eventlog::test
