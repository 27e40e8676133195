// Backups of logs whose writer stopped at an arbitrary file system call, because it was killed,
// lost power or is merely slow.
#include <string>

#include "backup/backup.h"
#include "eventlog/testing/fault_file_system.h"
#include "inspect/verifier.h"
#include "support/catch.h"
#include "support/lab/scenarios.h"
#include "support/lab/simulated_disk.h"
#include "support/worlds.h"

namespace eventlog::internal {
namespace {

using test::Application;
using test::Crash;
using test::SimulatedDisk;

constexpr int64_t kStride = 11;  // one in this many calls is tested

// Backs up a crashed log and checks the backup against the oracle. Returns the problem, or "".
std::string CheckBackup(SimulatedDisk* left, test::Oracle oracle, Crash crash, ManualClock* clock) {
  const absl::Status copied =
      BackUp({.file_system = left, .log_directory = Application::kDirectory, .directory = "copy"});
  if (!copied.ok()) return "the backup failed: " + copied.ToString();
  test::TurnIntoLog("copy", left);
  Application application(clock, /*seed=*/1, [](const test::Fact&) {});
  const absl::Status opened = application.Open(application.Options(left, "copy"));
  return opened.ok() ? oracle.Verify(application.log(), crash, clock->Monotonic())
                     : "the backup cannot be opened: " + opened.ToString();
}

TEST_CASE("a backup taken after a crash at any file system call has all acknowledged records",
          "[backup][promise:backup]") {
  int64_t backups = 0;
  for (const test::Scenario& scenario : test::Scenarios()) {
    SimulatedDisk disk;
    FaultFileSystem calls(&disk);
    ManualClock clock;
    test::Oracle oracle;
    Application application(&clock, /*seed=*/1,
                            [&](const test::Fact& fact) { oracle.Learn(fact); });
    REQUIRE(application.Open(application.Options(&calls)).ok());
    calls.ResetCounts();
    calls.Intercept([&](const FaultFileSystem::Call& call) {
      if (call.number % kStride != 0) return absl::OkStatus();
      application.Look();
      INFO(scenario.name << ", before call " << call.number << ", " << call.name << " of "
                         << call.path);
      const auto seed = static_cast<uint64_t>(call.number);
      const auto cut = disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, seed);
      REQUIRE(CheckBackup(disk.AfterKill().get(), oracle, Crash::kKill, &clock) == "");
      REQUIRE(CheckBackup(cut.get(), oracle, Crash::kPowerLoss, &clock) == "");
      backups += 2;
      return absl::OkStatus();
    });
    REQUIRE(scenario.run(&application).ok());
    calls.Heal();
  }
  CHECK(backups > 100);
}

TEST_CASE("a log whose creation is incomplete is reported as missing, not as corrupt", "[backup]") {
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  int missing = 0;
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    INFO("before " << call.name << " of " << call.path);
    const auto left = disk.AfterKill();
    const auto read = Log::Open(
        {.directory = "log", .open_mode = OpenMode::kReadOnly, .file_system = left.get()});
    const auto report = inspect::VerifyUnused(left.get(), "log");
    const absl::Status copied =
        BackUp({.file_system = left.get(), .log_directory = "log", .directory = "copy"});
    const auto expected = read.ok() ? absl::StatusCode::kOk : absl::StatusCode::kNotFound;
    CHECK(read.status().code() == expected);
    CHECK(report.status().code() == expected);
    CHECK(copied.code() == expected);
    missing += read.ok() ? 0 : 1;
    return absl::OkStatus();
  });
  REQUIRE(Log::Open({.directory = "log", .background_thread = false, .file_system = &calls}).ok());
  CHECK(missing > 10);
}

}  // namespace
}  // namespace eventlog::internal
