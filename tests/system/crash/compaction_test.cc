// Crashes random workloads in which a topic is compacted. A failure prints its seed.
// EVENTLOG_CRASH_SEED=N starts with that seed, and EVENTLOG_CRASH_HISTORIES=N runs N workloads.
#include <string>

#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/compaction_history.h"

namespace eventlog::test {
namespace {

TEST_CASE("a crash during compaction neither loses a key's latest record nor revives an old one",
          "[crash]") {
  const uint64_t first = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  const uint64_t histories = FromEnvironment("EVENTLOG_CRASH_HISTORIES", 40);
  int64_t crashes = 0;
  int64_t compacted = 0;
  for (uint64_t seed = first; seed < first + histories; ++seed) {
    CompactionHistory history(seed);
    const std::string wrong = history.Run(/*crashes=*/6, /*operations=*/60);
    if (!wrong.empty()) FAIL("seed " << seed << ": " << wrong);
    crashes += history.stats().power_losses + history.stats().kills;
    compacted += history.compacted();
  }
  WARN(crashes << " crashes, " << compacted << " records compacted");
  CHECK(crashes > 0);
  CHECK(compacted > 0);
}

}  // namespace
}  // namespace eventlog::test
