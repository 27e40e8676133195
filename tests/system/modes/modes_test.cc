// A sample of the campaign that covers every cell of the table. `./dev torture --only modes` runs
// random combinations.
#include <algorithm>

#include "support/catch.h"
#include "support/memory_directory.h"
#include "support/sanitizer.h"
#include "support/temp_dir.h"
#include "system/modes/campaign.h"
#include "system/modes/changes.h"

namespace eventlog::test::modes {
namespace {

struct Rows {
  const char* first;
  const char* last;
};
constexpr Rows kCore = {"Append and poll", "Metrics"};
constexpr Rows kHolds = {"Holds and loss reports", "Holds and loss reports"};
constexpr Rows kBackups = {"Backup", "Topic restore"};
constexpr Rows kComponents = {"Event store", "Outbox"};
constexpr Rows kKafka = {"Kafka mirror", "Kafka share groups"};

std::string Run(Deployment deployment, Rows rows, uint64_t seed) {
  if (const auto memory = MemoryDirectory()) setenv("TMPDIR", memory->c_str(), /*overwrite=*/0);
  const TempDir directory;
  Coverage coverage;
  Plan plan = Plan::WithAllFaults(deployment, rows.first, rows.last, seed, directory / "run");
  const std::vector<std::size_t> features = plan.features;
  // Each of the four processes of a shared log runs every workload and reads what all of them
  // write. Under ThreadSanitizer, two cores sustain only a few workloads at a time.
  const std::ptrdiff_t batch_size =
      kHasThreadSanitizer && deployment == Deployment::kShared ? 4 : std::ssize(features);
  for (auto next = features.begin(); next != features.end(); next += std::ssize(plan.features)) {
    plan.features.assign(next, next + std::min(batch_size, features.end() - next));
    std::string violation = RunCampaign(plan, &coverage);
    if (!violation.empty()) return violation;
  }
  return "";
}

std::string ChangeService(uint64_t seed, int changes) {
  if (const auto memory = MemoryDirectory()) setenv("TMPDIR", memory->c_str(), /*overwrite=*/0);
  const TempDir directory;
  return RunChanges(directory / "run", seed, changes);
}

TEST_CASE("the sample has every feature") {
  std::vector<std::size_t> features;
  for (const Rows& rows : {kCore, kHolds, kBackups, kComponents, kKafka}) {
    const Plan plan = Plan::WithAllFaults(Deployment::kMemory, rows.first, rows.last, 1, "");
    features.insert(features.end(), plan.features.begin(), plan.features.end());
  }
  CHECK(features.size() == Features().size());
}

TEST_CASE("the core works in a memory log") { CHECK(Run(Deployment::kMemory, kCore, 1) == ""); }

TEST_CASE("the core works on disk and after a restore") {
  CHECK(Run(Deployment::kDisk, kCore, 2) == "");
}

TEST_CASE("the core works in a shared log") { CHECK(Run(Deployment::kShared, kCore, 3) == ""); }

TEST_CASE("the core works in replicas") { CHECK(Run(Deployment::kReplicated, kCore, 4) == ""); }

TEST_CASE("no stopped reader has a silent gap in any deployment") {
  const Deployment deployment = GENERATE(Deployment::kMemory, Deployment::kDisk,
                                         Deployment::kShared, Deployment::kReplicated);
  CHECK(Run(deployment, kHolds, 14) == "");
}

TEST_CASE("backups work or are rejected in every deployment") {
  const Deployment deployment = GENERATE(Deployment::kMemory, Deployment::kDisk,
                                         Deployment::kShared, Deployment::kReplicated);
  CHECK(Run(deployment, kBackups, 13) == "");
}

TEST_CASE("the components work in a memory log") {
  CHECK(Run(Deployment::kMemory, kComponents, 5) == "");
}

TEST_CASE("the components work on disk and after a restore") {
  CHECK(Run(Deployment::kDisk, kComponents, 6) == "");
}

TEST_CASE("the components work in a shared log") {
  CHECK(Run(Deployment::kShared, kComponents, 7) == "");
}

TEST_CASE("the components work in replicas") {
  CHECK(Run(Deployment::kReplicated, kComponents, 8) == "");
}

TEST_CASE("views and an outbox survive each routine change of their service") {
  CHECK(ChangeService(15, kKindsOfChanges) == "");
}

TEST_CASE("views and an outbox survive 100 changes", "[.][changes]") {
  CHECK(ChangeService(Catch::rngSeed(), 100) == "");
}

TEST_CASE("Kafka clients work with a memory log") {
  CHECK(Run(Deployment::kMemory, kKafka, 9) == "");
}

TEST_CASE("Kafka clients work on disk and after a restore") {
  CHECK(Run(Deployment::kDisk, kKafka, 10) == "");
}

TEST_CASE("Kafka clients work with a shared log") {
  CHECK(Run(Deployment::kShared, kKafka, 11) == "");
}

TEST_CASE("Kafka clients work with replicas") {
  CHECK(Run(Deployment::kReplicated, kKafka, 12) == "");
}

}  // namespace
}  // namespace eventlog::test::modes
