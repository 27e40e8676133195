// A bounded share of `./dev torture --only cuts`.
#include <unistd.h>

#include <string>

#include "fmt/format.h"
#include "lab/mixed_backups.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

TEST_CASE("backups under Kafka clients and library writers are consistent cuts",
          "[backup][promise:backup][rule:R22]") {
  const std::string parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  MixedBackupFigures figures;
  const std::string violation = RunMixedBackups(
      {.directory = fmt::format("{}/eventlog-cuts-{}", parent, getpid()), .backups = 24}, &figures);
  if (!violation.empty()) FAIL(violation);
  CHECK(figures.beside_stopped_writer == 6);
  CHECK(figures.fewest_steps > 0);
}

}  // namespace
}  // namespace eventlog::test
