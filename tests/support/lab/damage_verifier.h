// Verifies a log whose files were corrupted. Each record must be unchanged, fail with an error that
// names a file, or be reported as lost. In a repair mode, only corrupt records may be lost.
// Otherwise records may be lost only after a crash, in the cases that docs/reference/guarantees.md
// lists as undecidable.
#pragma once

#include <string>

#include "eventlog/eventlog.h"
#include "support/lab/damage_generator.h"
#include "support/lab/log_image.h"

namespace eventlog::test {

enum class DamageOutcome {
  kRefused,   // Open failed
  kReported,  // reading the corrupt records fails, or the recovery report lists the loss
  kHarmless,  // no data is missing
};

// Verifies the error that Log::Open returned for the corrupt files. Returns the violation, or an
// empty string.
std::string VerifyOpenError(const absl::Status& opened, const Damage& damage);
// Verifies a log that opened despite the corruption. Returns the violation, or an empty string.
std::string VerifyDamagedLog(const LogImage& truth, const Damage& damage, RecoveryMode mode,
                             Log* log, DamageOutcome* outcome);

// Verifies an open log's fully sealed partition after bytes of its segments were overwritten.
// Exactly the corrupt batches must fail to read. Reads only the records that may be affected.
// Returns the violation, or an empty string.
std::string VerifyReads(const PartitionImage& truth, const Damage& damage, Log* log,
                        DamageOutcome* outcome);

// Returns whether a read error is valid for corruption: DataLoss that names a file of the log.
bool IsDamageToRead(const absl::Status& status);
bool Damages(const Damage& damage, const Extent& extent);

}  // namespace eventlog::test
