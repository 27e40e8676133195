// Tests that the campaigns detect bugs, by removing one safeguard in each test.
#include "support/lab/power_loss.h"

#include <string>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/lab/forgetful_files.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

// Recovers unsynced records after a kill, dropping the fsyncs of paths that contain `forgotten`.
std::string VerifyForgetfulRecovery(const std::string& forgotten) {
  SimulatedDisk disk;
  ManualClock clock;
  Oracle oracle;
  Application application(&clock, 1, [&](const Fact& fact) { oracle.Learn(fact); });
  REQUIRE(application.Open(application.Options(&disk)).ok());
  REQUIRE(application.CreateTopic("process", {.durability = Durability::kProcess}).ok());
  REQUIRE(application.Append({"process", 0}, 100).ok());

  const auto killed = disk.AfterKill();
  ForgetfulFiles files(killed.get(), [&](std::string_view call, const std::string& path) {
    return call == "SyncData" && !forgotten.empty() && path.find(forgotten) != path.npos;
  });
  Application next(&clock, 2, [](const Fact&) {});
  REQUIRE(next.Open(next.Options(&files)).ok());
  REQUIRE(oracle.Verify(next.log(), Crash::kKill, clock.Monotonic()).empty());
  return VerifyRecovered(*killed, oracle, &clock);
}

TEST_CASE("the durability check passes for a recovery that fsyncs its files", "[lab]") {
  CHECK(VerifyForgetfulRecovery("").empty());
}

TEST_CASE("the durability check detects a recovery that does not fsync its segments", "[lab]") {
  CHECK_THAT(VerifyForgetfulRecovery(".log"), Contains("a power loss right after the recovery"));
}

// A scenario with a bug on its error path only: it appends a record that the oracle does not know.
absl::Status BugAfterFailure(Application* application) {
  absl::Status status = application->CreateTopic("disk", {});
  if (status.ok()) status = application->Append({"disk", 0}, 100);
  if (status.ok() || !application->Reopen().ok()) return status;
  auto topic = application->log()->OpenTopic("disk");
  return topic.ok() ? topic->Append({.value = "nobody's"}).status() : status;
}

TEST_CASE("a bug on an error path is found by fault injection but not by crashes alone", "[lab]") {
  const Scenario scenario = {"wrong", BugAfterFailure};
  CrashStats stats;
  CHECK(CrashEverywhere(scenario, {.every = 10}, &stats).empty());
  CHECK_THAT(FailAndCrashEverywhere(scenario, {}, &stats),
             Contains("nobody's at offset") && Contains("is a phantom"));
  CHECK(stats.fault_points > 0);
}

}  // namespace
}  // namespace eventlog::test
