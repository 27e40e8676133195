// Crashes a scenario at every file system call. It copies the disk as a power loss or a kill could
// leave it, then opens and verifies the log on the copy while the scenario continues. It also
// crashes during that recovery, up to three crashes in a row.
#pragma once

#include <cstdint>
#include <string>

#include "support/lab/scenarios.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

struct CrashStats {
  int64_t power_losses = 0;
  int64_t kills = 0;
  int64_t nested = 0;        // power losses and kills during a recovery
  int64_t fault_points = 0;  // failures injected by FailAndCrashEverywhere
  int64_t disk_full = 0;     // disk-full errors in a RandomHistory
  int64_t records_verified = 0;
};

// Controls how many crashes are tested. Each crash point always has three outcomes: all unsynced
// data is lost, all of it survives, and the process is killed. Additional outcomes are random.
struct CrashOptions {
  uint64_t seed = 1;
  int64_t every = 1;        // crash at one in this many calls, chosen at random
  int random_outcomes = 1;  // per crash point
};

// Returns the first violation, with the details needed to reproduce it, or an empty string.
std::string CrashEverywhere(const Scenario& scenario, const CrashOptions& options,
                            CrashStats* stats);

// Like CrashEverywhere, but also fails each call of the scenario in turn. The failure is random: an
// fsync that loses its data, a partial write, a full disk or another error. The application runs
// until it sees the error, and continues after Reopen. Some calls after the failure are crash
// points.
std::string FailAndCrashEverywhere(const Scenario& scenario, const CrashOptions& options,
                                   CrashStats* stats);

// Checks that everything a recovery found is durable, by verifying the state after an immediate
// kill and an immediate power loss. The log on `disk` must have just been recovered and verified.
// Returns the violation, or an empty string.
std::string VerifyRecovered(const SimulatedDisk& disk, const Oracle& oracle, ManualClock* clock);

}  // namespace eventlog::test
