// Reads the records in a log's arena while another process appends to it. Readers must poll,
// because writes to mapped memory trigger no file change notification. To keep polling cheap,
// Refresh reads only the records that are new.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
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
  void CloseFile() { changed_.reset(); }
  // Returns a frame for each chunk that has records, in no particular order. If the chunk has
  // grown, a frame with only its newest records precedes that one. Valid until the next Refresh.
  std::vector<const TailFrame*> Frames() const;

 private:
  struct Chunk {
    std::string slot = {};  // the chunk's entry in the file's slot table, as of the last read
    std::shared_ptr<std::string> bytes = {};  // of the records, with room for more
    uint64_t chain = 0;                       // their chained hash
    std::optional<TailFrame> records = {};
    std::optional<TailFrame> newest = {};  // those that ReadAdded has read last
  };
  // Returns whether a chunk has changed.
  absl::StatusOr<bool> ReadFile(File* file, std::vector<Chunk>* chunks);
  // Returns false unless the chunk has only grown.
  static bool ReadAdded(File* file, std::size_t index, std::string_view slot, Chunk* chunk);
  absl::Status ReadChunk(File* file, std::size_t index, Chunk* chunk);

  FileSystem* const file_system_;
  const std::string log_directory_;
  uint64_t generation_ = 0;
  internal::Uuid log_id_;
  std::string scratch_;  // the most recently read bytes, sized for a whole arena file
  std::map<uint64_t, std::vector<Chunk>> files_;
  // The file in which RefreshKnownFiles last found a change. It stays open until the next Refresh.
  std::unique_ptr<File> changed_;
  uint64_t changed_number_ = 0;
};

}  // namespace eventlog::inline v1::inspect
