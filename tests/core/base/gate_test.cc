#include "base/gate.h"

#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

const absl::Status kShutStatus = MakeError(ErrorReason::kClosed, "shut");

TEST_CASE("an open gate admits every caller", "[base]") {
  Gate gate;
  CHECK(gate.is_open());
  CHECK(gate.Enter().ok());
  CHECK(gate.Enter().ok());
  gate.Leave();
  gate.Leave();
}

TEST_CASE("a shut gate returns the error passed to Shut until it is reopened", "[base]") {
  Gate gate;
  REQUIRE(gate.Shut(kShutStatus, absl::ZeroDuration()));
  CHECK_FALSE(gate.is_open());
  CHECK(gate.Enter() == kShutStatus);
  CHECK(gate.Enter() == kShutStatus);  // a rejected call is not counted
  CHECK(gate.Shut(kShutStatus, absl::ZeroDuration()));
  gate.Open();
  CHECK(gate.Enter().ok());
  gate.Leave();
}

TEST_CASE("Gate::Shut waits for the calls in progress", "[base]") {
  Gate gate;
  REQUIRE(gate.Enter().ok());
  CHECK_FALSE(gate.Shut(kShutStatus, absl::Milliseconds(5)));
  CHECK_FALSE(gate.Enter().ok());  // still shut after the timeout
  std::atomic<bool> shut{false};
  std::thread closer([&] { shut = gate.Shut(kShutStatus, absl::InfiniteDuration()); });
  std::this_thread::sleep_for(std::chrono::milliseconds(20));
  const bool too_early = shut;
  gate.Leave();
  closer.join();
  CHECK_FALSE(too_early);
  CHECK(shut);
}

TEST_CASE("no call is in progress after Gate::Shut returns, even under contention", "[base]") {
  Gate gate;
  std::atomic<bool> stop{false};
  std::atomic<int> inside{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      while (!stop) {
        if (!gate.Enter().ok()) continue;
        ++inside;
        --inside;
        gate.Leave();
      }
    });
  }
  int found = 0;
  for (int round = 0; round < 200; ++round) {
    static_cast<void>(gate.Shut(kShutStatus, absl::InfiniteDuration()));
    found += inside;
    gate.Open();
  }
  stop = true;
  for (std::thread& thread : threads) thread.join();
  CHECK(found == 0);
}

}  // namespace
}  // namespace eventlog::internal
