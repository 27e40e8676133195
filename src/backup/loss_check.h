// Checks that a new backup contains every readable record of the previous backup, before the
// previous one is replaced. Records that the log removed by retention, compaction or explicit
// deletion do not count as lost.
//
// Copying already verifies checksums. This check detects losses after which the log is still valid:
// a repair dropped records, the log was restored from an older backup or snapshot, or power loss
// truncated `process` records.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/copier.h"
#include "backup/cut.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

struct BackupPair {
  FileSystem* file_system = nullptr;
  // directory of the previous backup, which may be corrupt or incomplete
  std::string previous = {};
  std::string next = {};
  const LogMetadataFiles* source = nullptr;  // the log's metadata when `next` was copied
  const LogCopier* copier = nullptr;         // the copier that wrote `next`
};

// Returns the paths of the previous backup's segments and journal that were found to be corrupt or
// missing. DataLoss (kDurableDataMissing): a record was lost; the message identifies the first one.
// DataLoss (kCorruptData): the previous backup's catalog is unreadable. Also returns FileSystem
// errors.
absl::StatusOr<std::vector<std::string>> CompareBackups(const BackupPair& backups);

}  // namespace eventlog::inline v1::internal
