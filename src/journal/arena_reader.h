// Reads the arena files for recovery (R15, R18), without modifying them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/arena_contents.h"
#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

// Reads all arena files. A file that is too short is reported as damaged, but its remaining chunks
// are still read.
//
// DataLoss (kCorruptData): a chunk belongs to a later generation, so the checkpoint is outdated.
// Unimplemented (kNewerFormat).
absl::StatusOr<ArenaContents> ReadArena(FileSystem* file_system, const std::string& log_directory,
                                        const Checkpoint& checkpoint);

}  // namespace eventlog::inline v1::internal
