// Corrupts the files of the logs that the scenarios leave after a close, a kill or a power loss.
// Each record must then be correct, fail with an error, or be reported as lost
// (damage_verifier.h).
#pragma once

#include <cstdint>
#include <string>

#include "support/lab/scenarios.h"

namespace eventlog::test {

struct DamageStats {
  int64_t corruptions = 0;
  // By outcome: rejected by Open; detected as a read error or a reported loss; no data lost.
  int64_t refused = 0;
  int64_t reported = 0;
  int64_t harmless = 0;
  int64_t violations = 0;
};

enum class Ending { kClosed, kKilled, kPowerLoss };

struct DamageOptions {
  uint64_t seed = 1;
  // If null, the seed chooses the scenario and the ending.
  const Scenario* scenario = nullptr;
  Ending ending = Ending::kKilled;  // used only if `scenario` is set
  int64_t opens = 500;              // random corruptions before Open
  int64_t reads = 20'000;           // random corruptions of segments while the log is open
  // Also tries every bit flip and every truncation of the files that Open reads, within this many
  // bytes of the start and the end of each file.
  int64_t every_bit_of_bytes = 0;
};

// Corrupts the log that one scenario leaves. Returns the first violation, with the details needed
// to reproduce it, or an empty string. If a signal kills the process, these details are printed.
std::string RunDamage(const DamageOptions& options, DamageStats* stats);

}  // namespace eventlog::test
