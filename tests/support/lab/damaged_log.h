// An intact log produced by a scenario, whose copies can be corrupted.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/application.h"
#include "support/lab/damage.h"
#include "support/lab/damage_generator.h"
#include "support/lab/log_image.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

// Not thread-safe.
class DamagedLog {
 public:
  // Runs the scenario and ends it as specified. Returns any violation in the intact log, or an
  // empty string.
  std::string Make(const Scenario& scenario, Ending ending, uint64_t seed);

  // Returns a copy of the disk after the scenario.
  std::unique_ptr<SimulatedDisk> Copy() const { return left_->AfterKill(); }
  absl::StatusOr<Log> Open(FileSystem* file_system, RecoveryMode mode);

  const LogImage& image() const { return image_; }
  const DamageSources& sources() const { return sources_; }

 private:
  ManualClock clock_;
  SeededRandom random_{1};
  std::unique_ptr<SimulatedDisk> left_;
  LogImage image_;
  DamageSources sources_;
};

}  // namespace eventlog::test
