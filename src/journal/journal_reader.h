// Reads the journal for recovery (R1, R2, R14) and for backups. Every journal file is read
// completely. The files may be fsynced, but are not modified.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/options.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

struct JournalContents {
  std::vector<std::string> files;    // the memory that the frames' records point into
  std::vector<JournalFrame> frames;  // from the groups to replay, in order
  std::vector<JournalFrame> lost;    // frames of fsynced groups that kTruncate discards
  int64_t groups = 0;
  std::string damage = {};  // describes corruption that the recovery mode ignored, if any
  std::string torn = {};    // describes a torn write at the end of the journal, if any
};

// Reads the journal groups that follow `checkpoint`. A missing or invalid group normally marks the
// end of the journal. But if that group is known to have been fsynced, the journal is corrupt, and
// the result depends on `mode`:
// - kRefuse returns DataLoss (kCorruptData), with the file and position in the message.
// - kTruncate treats the group as the end of the journal.
// - kSkipDamaged continues with the later groups.
//
// A missing or truncated file is DataLoss (kDurableDataMissing), which kTruncate and kSkipDamaged
// also ignore. A newer format is Unimplemented (kNewerFormat). Each file is fsynced before it is
// read, unless `in_use` indicates that a running writer is responsible for that.
absl::StatusOr<JournalContents> ReadJournal(FileSystem* file_system,
                                            const std::string& log_directory,
                                            const Checkpoint& checkpoint, RecoveryMode mode,
                                            bool in_use = false);

}  // namespace eventlog::inline v1::internal
