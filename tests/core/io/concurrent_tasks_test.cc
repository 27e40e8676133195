#include "io/concurrent_tasks.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "base/error.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/must.h"

namespace eventlog::internal {

TEST_CASE("slow tasks overlap, and each runs once", "[io]") {
  constexpr std::size_t kTasks = 64;
  std::vector<std::atomic<int>> runs(kTasks);
  std::atomic<int> waiting = 0;
  test::Must(RunTasks(Overlap::kIfSlow, kTasks, [&](std::size_t i) {
    ++runs[i];
    if (i == 0) absl::SleepFor(absl::Milliseconds(30));
    if (i > 0) ++waiting;
    const bool overlaps = i == 0 || test::Eventually([&] { return waiting >= 8; });
    return overlaps ? absl::OkStatus() : absl::DeadlineExceededError("the tasks ran one by one");
  }));
  CHECK(std::count(runs.begin(), runs.end(), 1) == kTasks);
}

TEST_CASE("of overlapping tasks, a failed fsync is reported instead of a full disk", "[io]") {
  std::atomic<bool> has_begun = false;
  std::atomic<bool> is_full = false;
  const absl::Status failed = RunTasks(Overlap::kIfSlow, 64, [&](std::size_t i) {
    if (i == 0) absl::SleepFor(absl::Milliseconds(30));
    if (i == 1 && test::Eventually([&] { return has_begun.load(); })) {
      is_full = true;
      return MakeError(ErrorReason::kDiskFull, "no space");
    }
    if (i != 2) return absl::OkStatus();
    has_begun = true;
    test::Eventually([&] { return is_full.load(); });
    absl::SleepFor(absl::Milliseconds(10));
    return absl::InternalError("fsync failed");
  });
  CHECK(failed.message() == "fsync failed");
}

TEST_CASE("slow tasks stay on the calling thread if they must not overlap", "[io]") {
  std::vector<std::thread::id> threads(64);
  test::Must(RunTasks(Overlap::kNever, threads.size(), [&](std::size_t i) {
    absl::SleepFor(absl::Milliseconds(1));
    threads[i] = std::this_thread::get_id();
    return absl::OkStatus();
  }));
  CHECK(std::ranges::count(threads, std::this_thread::get_id()) == std::ssize(threads));
}

}  // namespace eventlog::internal
