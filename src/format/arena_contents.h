// The decoded contents of all arena files.
#pragma once

#include <string>
#include <vector>

#include "format/arena_chunk.h"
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

}  // namespace eventlog::inline v1::internal
