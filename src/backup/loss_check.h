// Checks that a new backup has every readable record of the previous one, before it replaces it.
// Records that retention, compaction or a deletion has removed from the log do not count.
//
// The copy verifies checksums, so this finds the losses that leave a valid log behind: a repair,
// the restore of an older backup or snapshot, and `process` records that power loss has truncated.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "backup/copier.h"
#include "backup/cut.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

struct BackupPair {
  FileSystem* file_system = nullptr;
  std::string previous = {};  // may be corrupt or incomplete
  std::string next = {};
  const LogMetadataFiles* source = nullptr;  // of the cut that `next` has
  const LogCopier* copier = nullptr;         // which has written `next`
};

// DataLoss (kDurableDataMissing) names the first lost record. DataLoss (kCorruptData): the previous
// backup's catalog is unreadable. Other errors as FileSystem.
absl::Status CheckNothingIsLost(const BackupPair& backups);

}  // namespace eventlog::inline v1::internal
