// Reads the records in a log's arena while another process appends to it. Readers must poll,
// because writes to mapped memory trigger no file change notification. To keep polling cheap,
// Refresh reads only the chunks that have changed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "inspect/tail_frame.h"

namespace eventlog::inline v1::inspect {

class ArenaFollower {
 public:
  ArenaFollower(FileSystem* file_system, std::string log_directory);

  // Reads the chunks that have changed since the last call. A chunk whose records fail verification
  // is ignored (R18), because the writer has reused it and its records are in a segment. DataLoss
  // (kCorruptData): a chunk has a later generation than `checkpoint`, which means that `checkpoint`
  // is outdated. Unimplemented (kNewerFormat).
  absl::Status Refresh(const internal::Checkpoint& checkpoint);
  // Like Refresh with the same checkpoint, but does not look for new arena files.
  absl::Status RefreshKnownFiles();
  // Returns one frame for each chunk that has records, unordered. Valid until the next Refresh.
  std::vector<const TailFrame*> Frames() const;

 private:
  struct Chunk {
    std::string slot = {};  // the chunk's entry in the file's slot table, as of the last read
    std::optional<TailFrame> records = {};
  };
  absl::Status ReadFile(File* file, std::vector<Chunk>* chunks);
  absl::StatusOr<std::optional<TailFrame>> ReadChunk(File* file, std::size_t index);

  FileSystem* const file_system_;
  const std::string log_directory_;
  uint64_t generation_ = 0;
  internal::Uuid log_id_;
  std::string scratch_;  // the most recently read bytes, sized for a whole arena file
  std::map<uint64_t, std::vector<Chunk>> files_;
};

}  // namespace eventlog::inline v1::inspect
