// A short run of `./dev torture --only points`.
#include <unistd.h>

#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/lab/mixed_points.h"

namespace eventlog::test {
namespace {

TEST_CASE("restore points are consistent while the writer and the backup are killed",
          "[backup][promise:point-in-time][once]") {
  const std::string parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  MixedPointStats stats;
  const std::string violation = RunMixedPoints(
      {.directory = fmt::format("{}/eventlog-points-{}", parent, getpid()), .restores = 15},
      &stats);
  if (!violation.empty()) FAIL(violation);
  CHECK(stats.writer_kills > 0);
  CHECK(stats.backup_kills > 0);
}

}  // namespace
}  // namespace eventlog::test
