// Reads the arena files for recovery (R15, R18), without modifying them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/arena_chunk.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

struct ArenaContents {
  // A chunk that fails verification. After a process crash this indicates corruption, but after
  // power loss it is normal.
  struct Damaged {
    std::string what;         // file, slot and reason, for messages
    ArenaChunkHeader header;  // topic 0, partition 0 if the header is corrupt too
  };
  std::vector<std::string> files;    // the memory that the frames' records point into
  std::vector<JournalFrame> frames;  // from chunks of the checkpoint's generation, unordered
  std::vector<Damaged> damaged;
};

// Reads all arena files. A file that is too short is reported as damaged, but its remaining chunks
// are still read.
//
// DataLoss (kCorruptData): a chunk belongs to a later generation, so the checkpoint is outdated.
// Unimplemented (kNewerFormat).
absl::StatusOr<ArenaContents> ReadArena(FileSystem* file_system, const std::string& log_directory,
                                        const Checkpoint& checkpoint);

}  // namespace eventlog::inline v1::internal
