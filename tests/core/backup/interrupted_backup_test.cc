// Backups that are interrupted at any file system call by a power loss, a kill or an error.
#include <string>

#include "core/backup/copied_log.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::internal {
namespace {

using test::Acknowledged;
using test::CopiedLog;
using test::SimulatedDisk;
using Survival = SimulatedDisk::Survival;

constexpr int64_t kStride = 7;  // one in this many calls is made to fail

// A log, and an older backup of it.
struct BackedUp {
  BackedUp() {
    log.Append("disk", 12, 10'000);
    REQUIRE(log.log().Backup("copy").ok());
    older = log.acknowledged();
    log.Append("disk", 12, 10'000);
  }

  SimulatedDisk disk;
  FaultFileSystem calls{&disk};
  CopiedLog log{&calls, "log"};
  Acknowledged older;
};

// Checks that the older backup or the new one, a superset of it, survives. This disk cannot
// exchange two names atomically: between the two renames, the older backup has a temporary name,
// where the next run finds it.
void VerifySurvivingBackup(FileSystem* left, const Acknowledged& older) {
  CopiedLog::Verify(left, left->List("copy").ok() ? "copy" : "copy.eventlog-old.tmp", older);
}

TEST_CASE("a crash at any point of a backup leaves either the previous or the new backup intact",
          "[backup][promise:older-backup]") {
  BackedUp made;
  made.calls.ResetCounts();
  made.calls.Intercept([&made](const FaultFileSystem::Call& next) {
    INFO("before call " << next.number << ", " << next.name << " of " << next.path);
    const auto seed = static_cast<uint64_t>(next.number);
    const auto survival = seed % 3 == 0 ? Survival::kNothing : Survival::kSome;
    VerifySurvivingBackup(made.disk.AfterPowerLoss(survival, seed).get(), made.older);
    if (seed % 4 == 0) VerifySurvivingBackup(made.disk.AfterKill().get(), made.older);
    return absl::OkStatus();
  });
  REQUIRE(made.log.log().Backup("copy").ok());
  made.calls.Heal();
  CHECK(made.calls.Count() > 100);
  CopiedLog::Verify(made.disk.AfterPowerLoss(Survival::kNothing, 1).get(), "copy",
                    made.log.acknowledged());
}

TEST_CASE("an I/O error during a backup keeps the previous backup, and the next run succeeds",
          "[backup][promise:older-backup]") {
  BackedUp made;
  bool failed = true;
  for (int64_t call = 1; failed; call += kStride) {
    failed = false;
    made.calls.ResetCounts();
    made.calls.Intercept([&](const FaultFileSystem::Call& next) {
      // Only calls on the backup fail; the log itself keeps working.
      const bool fails = !failed && next.number >= call && next.path.starts_with("copy");
      failed = failed || fails;
      return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, next)
                   : absl::OkStatus();
    });
    const absl::Status copied = made.log.log().Backup("copy");
    made.calls.Heal();
    INFO("call " << call << ": " << copied.ToString());
    if (copied.ok()) made.older = made.log.acknowledged();
    CopiedLog::Verify(made.disk.AfterKill().get(), "copy", made.older);
  }
  CHECK(made.disk.List(".")->size() == 2);  // nothing is left over
}

}  // namespace
}  // namespace eventlog::internal
