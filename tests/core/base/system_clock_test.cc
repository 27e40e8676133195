#include <chrono>
#include <thread>

#include "eventlog/clock.h"
#include "support/catch.h"

namespace eventlog {

TEST_CASE("the system clock reports the current time and advances in real time", "[base]") {
  Clock* const clock = Clock::System();
  CHECK(clock == Clock::System());
  CHECK_FALSE(clock->IsManual());
  CHECK(absl::AbsDuration(clock->Now() - absl::FromChrono(std::chrono::system_clock::now())) <
        absl::Minutes(1));

  const absl::Duration before = clock->Monotonic();
  clock->AdvanceTo(before + absl::Hours(1));
  std::this_thread::sleep_for(std::chrono::milliseconds(2));
  const absl::Duration passed = clock->Monotonic() - before;
  CHECK(passed >= absl::Milliseconds(2));
  CHECK(passed < absl::Minutes(10));
}

}  // namespace eventlog
