// A random history of a log on a simulated disk. Each round runs a workload, sometimes until the
// disk is full, crashes at a random call, recovers (which may crash too) and verifies the log.
#pragma once

#include <cstdint>
#include <memory>
#include <random>
#include <string>

#include "eventlog/testing/fault_file_system.h"
#include "support/lab/application.h"
#include "support/lab/power_loss.h"
#include "support/lab/random_work.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

class RandomHistory {
 public:
  explicit RandomHistory(uint64_t seed);
  ~RandomHistory();

  // Returns the first violation, or an empty string.
  std::string Run(int crashes, int operations);
  const CrashStats& stats() const { return stats_; }
  int64_t deletions() const { return work_.deletions(); }

 private:
  int Below(int limit) { return static_cast<int>(rng_() % static_cast<uint64_t>(limit)); }

  void ArmCrash(int calls, Crash crash);
  void CrashNow();
  absl::Status Work(int operations);
  absl::Status ContinueAfterDiskFull();
  std::string RecoverAndVerify();

  std::mt19937_64 rng_;
  ManualClock clock_;
  std::unique_ptr<SimulatedDisk> disk_;
  std::unique_ptr<FaultFileSystem> calls_;
  std::unique_ptr<SimulatedDisk> left_;  // the disk after the last crash
  Oracle oracle_;
  Application application_;
  RandomWork work_{&application_, &rng_};
  int calls_left_ = -1;      // calls until the next crash; negative if none is planned
  int recovery_calls_ = 60;  // number of calls of the last recovery; initially an estimate
  Crash crash_ = Crash::kNone;
  CrashStats stats_;
};

}  // namespace eventlog::test
