// Power losses on a real ext4 file system, which need root and a loop device. A failure prints its
// seed. EVENTLOG_EXT4_SEED=N starts with that seed, and EVENTLOG_EXT4_CUTS=N runs N power losses.
#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/ext4_power_loss.h"
#include "support/lab/forgetful_files.h"
#include "support/skip.h"
#include "support/temp_dir.h"

namespace eventlog::test {

TEST_CASE("power loss on ext4 loses no acknowledged record and invents no record", "[crash]") {
  const TempDir directory;
  Ext4Stats stats;
  const std::string wrong =
      RunExt4PowerLosses({.directory = directory.path(),
                          .seed = FromEnvironment("EVENTLOG_EXT4_SEED", 1),
                          .cuts = static_cast<int64_t>(FromEnvironment("EVENTLOG_EXT4_CUTS", 30))},
                         &stats);
  if (!stats.possible) return test::Skip(wrong);
  CHECK(wrong == "");
  WARN(fmt::format("{} power losses, {} of them during a recovery, {} records checked", stats.cuts,
                   stats.in_recovery, stats.records_verified));
  CHECK(stats.records_verified > 0);
}

TEST_CASE("the ext4 power-loss test detects omitted fsyncs", "[crash]") {
  const TempDir directory;
  const bool directories = GENERATE(false, true);
  ForgetfulFiles files(FileSystem::Posix(), [&](std::string_view call, const std::string&) {
    return call == (directories ? "SyncDirectory" : "SyncData");
  });
  Ext4Stats stats;
  const std::string wrong =
      RunExt4PowerLosses({.directory = directory.path(), .cuts = 200, .files = &files}, &stats);
  if (!stats.possible) return test::Skip(wrong);
  CHECK(wrong != "");
}

}  // namespace eventlog::test
