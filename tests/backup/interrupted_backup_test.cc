// Backups that a power cut, a kill or an error interrupts at any call.
#include <memory>
#include <string>

#include "backup/copied_log.h"
#include "lab/simulated_disk.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

using test::Acknowledged;
using test::CopiedLog;
using test::SimulatedDisk;
using Survival = SimulatedDisk::Survival;

constexpr int64_t kStride = 7;  // of the calls that fail, one in so many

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

// The older backup is there, or the new one, which has all of it. This disk cannot exchange two
// names in one step: between two renames the older one is aside, where the next backup finds it.
void JudgeLeft(FileSystem* left, const Acknowledged& older) {
  CopiedLog::Judge(left, left->List("copy").ok() ? "copy" : "copy.eventlog-old.tmp", older);
}

TEST_CASE("a crash at any call leaves the older backup or the new one",
          "[backup][promise:older-backup]") {
  BackedUp made;
  made.calls.ResetCounts();
  made.calls.Intercept([&made](const FaultFileSystem::Call& next) {
    INFO("before call " << next.number << ", " << next.name << " of " << next.path);
    const auto seed = static_cast<uint64_t>(next.number);
    const auto survival = seed % 3 == 0 ? Survival::kNothing : Survival::kSome;
    JudgeLeft(made.disk.AfterPowerCut(survival, seed).get(), made.older);
    if (seed % 4 == 0) JudgeLeft(made.disk.AfterKill().get(), made.older);
    return absl::OkStatus();
  });
  REQUIRE(made.log.log().Backup("copy").ok());
  made.calls.Heal();
  CHECK(made.calls.Count() > 100);
  CopiedLog::Judge(made.disk.AfterPowerCut(Survival::kNothing, 1).get(), "copy",
                   made.log.acknowledged());
}

TEST_CASE("an error of any call leaves the older backup and the next one succeeds",
          "[backup][promise:older-backup]") {
  BackedUp made;
  bool failed = true;
  for (int64_t call = 1; failed; call += kStride) {
    failed = false;
    made.calls.ResetCounts();
    made.calls.Intercept([&](const FaultFileSystem::Call& next) {
      // The log itself goes on.
      const bool fails = !failed && next.number >= call && next.path.starts_with("copy");
      failed = failed || fails;
      return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, next)
                   : absl::OkStatus();
    });
    const absl::Status copied = made.log.log().Backup("copy");
    made.calls.Heal();
    INFO("call " << call << ": " << copied.ToString());
    if (copied.ok()) made.older = made.log.acknowledged();
    CopiedLog::Judge(made.disk.AfterKill().get(), "copy", made.older);
  }
  CHECK(made.disk.List(".")->size() == 2);  // nothing is left over
}

}  // namespace
}  // namespace eventlog::internal
