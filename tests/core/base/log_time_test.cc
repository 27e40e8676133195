#include "base/log_time.h"

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("log time starts at the wall-clock time of opening and then advances", "[base]") {
  ManualClock clock;
  clock.SetWall(absl::FromUnixMillis(1'000'000));
  clock.Advance(absl::Seconds(5));
  const LogTime time(&clock);
  CHECK(time.NowMs() == 1'005'000);
  clock.Advance(absl::Milliseconds(1234));
  CHECK(time.NowMs() == 1'006'234);
}

TEST_CASE("stepping the wall clock does not change log time", "[base]") {
  ManualClock clock;
  const LogTime time(&clock);
  const int64_t before_ms = time.NowMs();
  const absl::Time wall = clock.Now();
  clock.SetWall(wall + absl::Hours(10 * 365 * 24));
  CHECK(time.NowMs() == before_ms);
  clock.SetWall(wall - absl::Hours(10 * 365 * 24));
  clock.Advance(absl::Seconds(1));
  CHECK(time.NowMs() == before_ms + 1000);
}

}  // namespace
}  // namespace eventlog::internal
