// The chunks that the next base may reference: those of the newest base, and those uploaded since.
// Expiry relies on this limit.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/log_opening.h"
#include "continuous_backup/chunk_writer.h"
#include "continuous_backup/object_format.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class ChunkInventory {
 public:
  explicit ChunkInventory(ChunkWriter* writer) : writer_(writer) {}

  // Adds the chunks of unfinished bases after `newest`, which may be an empty reference.
  absl::Status LoadUnreferenced(const BaseRef& newest);
  // Downloads the chunks of pieces(), and forgets the corrupt ones. Returns their number.
  absl::StatusOr<int64_t> Verify();
  // Uploads the chunks. One whose bytes an unfinished base has uploaded receives that reference.
  absl::Status Upload(std::vector<NewChunk>* chunks);
  // Checks that the store has the manifest and the chunks of pieces(). Otherwise forgets the lost
  // ones, and fails with DataLoss. `after_point` is that of new chunks.
  absl::Status CheckStored(const ChunkRef& manifest, int64_t after_point);
  // Call it when a point references a new base, which has exactly pieces().
  void NoteBaseCommitted() { unreferenced_.clear(); }

  SegmentPieces& pieces() { return pieces_; }
  // The opening of the log whose files pieces() are known to match.
  LogOpening& compared_with() { return compared_with_; }
  // Forgets the pieces in these chunks.
  void Forget(const std::set<ChunkRef>& chunks);

 private:
  ChunkWriter* const writer_;
  SegmentPieces pieces_;
  LogOpening compared_with_;
  std::map<ChunkRef, ChunkRef> unreferenced_;  // the key has no after_point
};

}  // namespace eventlog::inline v1::internal
