// A short run of `./dev torture --only cuts`.
#include <unistd.h>

#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/lab/mixed_backups.h"

namespace eventlog::test {
namespace {

TEST_CASE("backups are consistent while Kafka clients and library writers append",
          "[backup][promise:backup][rule:R22]") {
  const std::string parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  MixedBackupStats stats;
  const std::string violation = RunMixedBackups(
      {.directory = fmt::format("{}/eventlog-cuts-{}", parent, getpid()), .backups = 24}, &stats);
  if (!violation.empty()) FAIL(violation);
  CHECK(stats.beside_stopped_writer == 6);
  CHECK(stats.fewest_steps > 0);
}

}  // namespace
}  // namespace eventlog::test
