#include "base/thread.h"

#include <atomic>

#include "support/catch.h"
#include "support/child_report.h"
#include "support/no_threads.h"

namespace eventlog::internal {

TEST_CASE("Thread runs its function once per Start, and Join waits for it", "[base]") {
  Thread thread;
  std::atomic<int> runs = 0;
  for (int times = 1; times <= 2; ++times) {
    REQUIRE(thread.Start("test", [&] { ++runs; }).ok());
    CHECK(thread.joinable());
    thread.Join();
    CHECK_FALSE(thread.joinable());
    CHECK(runs == times);
  }
}

TEST_CASE("Thread::Start returns ResourceExhausted at the thread limit", "[base]") {
  CHECK(test::ReportOfChild([] {
          test::AllowNoFurtherThread();
          Thread thread;
          const absl::Status started = thread.Start("test", [] {});
          return std::string(absl::IsResourceExhausted(started) ? "refused" : "") +
                 (thread.joinable() ? " joinable" : "");
        }) == "refused");
}

}  // namespace eventlog::internal
