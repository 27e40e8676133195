// Writes the files that turn a directory of copied segments into a backup.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "backup/cut.h"
#include "eventlog/file_system.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

// Gives the copy its own range of leader epochs and topic IDs (R17), and the time `made`. The
// copy belongs to no boot, so its records do not expire as soon as it is restored.
void MarkAsBackup(const LogMoment& made, const ClockHistory& clock, LogMetadataFiles* metadata);

// Durably writes the journal, the catalog and, last, the checkpoint. `journal` has at least one
// group, which may be empty. The segments must already be durable.
absl::Status WriteBackupMetadata(FileSystem* file_system, const std::string& directory,
                                 LogMetadataFiles metadata, absl::Span<GroupBuilder> journal);

}  // namespace eventlog::inline v1::internal
