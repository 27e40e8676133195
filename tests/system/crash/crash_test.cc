// Crashes fixed scenarios and random workloads. A failure prints its seed. EVENTLOG_CRASH_SEED=N
// starts with that seed, and EVENTLOG_CRASH_HISTORIES=N runs N workloads.
//
// All tests here verify [promise:kill], [promise:only-appended], [promise:atomic-write],
// [promise:crash-in-recovery], [promise:retention] and [promise:deleted-records].
#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/power_loss.h"
#include "support/lab/random_history.h"
#include "support/sanitizer.h"

namespace eventlog::test {
namespace {

// ThreadSanitizer slows the simulation down about 25 times, so it checks a smaller sample.
constexpr uint64_t kSampleDivisor = kHasThreadSanitizer ? 4 : 1;

std::string Text(const CrashStats& stats) {
  return fmt::format(
      "{} power losses and {} kills, {} of them during a recovery, {} records checked",
      stats.power_losses, stats.kills, stats.nested, stats.records_verified);
}

TEST_CASE("a power loss or kill at any point loses no acknowledged record and invents no record",
          "[crash][promise:power-cut]") {
  const uint64_t first = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  const uint64_t histories = FromEnvironment("EVENTLOG_CRASH_HISTORIES", 100 / kSampleDivisor);
  CrashStats total;
  int64_t deletions = 0;
  for (uint64_t seed = first; seed < first + histories; ++seed) {
    RandomHistory history(seed);
    const std::string wrong = history.Run(/*crashes=*/6, /*operations=*/40);
    if (!wrong.empty()) FAIL("seed " << seed << ": " << wrong);
    total.power_losses += history.stats().power_losses;
    total.kills += history.stats().kills;
    total.nested += history.stats().nested;
    total.disk_full += history.stats().disk_full;
    total.records_verified += history.stats().records_verified;
    deletions += history.deletions();
  }
  WARN(Text(total) << ", " << deletions << " deletions, disk full " << total.disk_full << " times");
  CHECK(total.power_losses > 0);
  CHECK(total.kills > 0);
  if (histories > 20) CHECK(deletions > 0);
  if (histories > 20) CHECK(total.disk_full > 0);
}

// EVENTLOG_CRASH_EVERY=1 crashes at each call.
TEST_CASE("every scenario recovers from a crash at any file system call", "[crash]") {
  const uint64_t seed = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  const auto every =
      static_cast<int64_t>(FromEnvironment("EVENTLOG_CRASH_EVERY", 20 * kSampleDivisor));
  CrashStats total;
  for (const Scenario& scenario : Scenarios()) {
    const int64_t before = total.power_losses;
    const std::string wrong = CrashEverywhere(scenario, {.seed = seed, .every = every}, &total);
    if (!wrong.empty()) FAIL(wrong);
    CHECK(total.power_losses > before);
  }
  WARN(Text(total));
  CHECK(total.nested > 0);
}

// EVENTLOG_CRASH_EVERY=1 injects a failure at every call.
TEST_CASE("every scenario recovers from a failed file system call followed by a crash", "[crash]") {
  const uint64_t seed = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  const auto every =
      static_cast<int64_t>(FromEnvironment("EVENTLOG_CRASH_EVERY", 120 * kSampleDivisor));
  CrashStats total;
  for (const Scenario& scenario : Scenarios()) {
    const std::string wrong =
        FailAndCrashEverywhere(scenario, {.seed = seed, .every = every}, &total);
    if (!wrong.empty()) FAIL_CHECK(wrong);
  }
  WARN(total.fault_points << " calls failed, " << Text(total));
  CHECK(total.fault_points > 0);
}

}  // namespace
}  // namespace eventlog::test
