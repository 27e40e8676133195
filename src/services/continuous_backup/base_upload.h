// Uploads a base, a few chunks at a time: the segments of a cut, and the manifest that lists them.
// Segment bytes that the store already has are not read again.
//
// A new base reuses a chunk of the previous one if all segment data in that chunk is still current.
// Small segments share a chunk, but a segment that is likely to change (an active or rewritten one,
// or one of an internal topic) never shares a chunk with stable segments.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "continuous_backup/chunk_inventory.h"
#include "continuous_backup/object_format.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Only one object at a time may use an inventory.
class BaseUpload {
 public:
  // Decides what to upload, and reads the records that are in no segment. The cut must list the
  // segments. Sets its end offsets to those that the base reaches. `after_point` is the store's
  // newest point. This call and Advance add to `short_lived` (see CutSource), which must outlive
  // the result. Fails like FindCut.
  static absl::StatusOr<BaseUpload> Plan(const CutSource& source, LogCut* cut,
                                         ChunkInventory* inventory, int64_t after_point,
                                         std::set<PartitionKey>* short_lived);

  // Verifies and uploads the next chunks. After an error of the store, it can be called again.
  // DataLoss: a segment of the log is corrupt or deleted, or the store has lost a chunk; begin
  // again with a newer cut. A deleted segment is reported only after all others are uploaded. The
  // next base then needs none of those files, so the log may delete them too.
  absl::Status Advance();

  // These are set once the base is finished.
  const std::optional<ChunkRef>& manifest() const { return manifest_; }
  int64_t bytes() const { return bytes_; }

 private:
  // A part of a segment that the store lacks. It ends at either limit.
  struct Gap {
    SegmentId id;
    std::string path;
    PartitionIdentity identity;
    int64_t position = 0;
    int64_t offset = 0;
    int64_t end_position = 0;
    std::optional<int64_t> end_offset;  // set if the gap reaches the end of the segment
    bool is_short_lived = false;  // the log is likely to extend, rewrite or delete the segment
    bool is_managed = false;      // the segment is rewritten only to erase events
    std::shared_ptr<File> file;   // if it is kept open, so that its deletion does no harm
  };

  struct StagedPiece {
    std::size_t chunk = 0;  // an index of staged_
    SegmentId id;
    int64_t position = 0;
    SegmentPiece piece;
  };

  BaseUpload(FileSystem* file_system, ChunkInventory* inventory, int64_t after_point,
             std::set<PartitionKey>* short_lived)
      : file_system_(file_system),
        inventory_(inventory),
        after_point_(after_point),
        short_lived_(short_lived) {}
  // Sets Gap::file, unless the log has deleted the segment. NotFound: it has deleted the topic.
  static absl::Status Open(const CutSource& source, Gap* gap);
  absl::Status AddPartition(const CutSource& source, LogCut* cut, const PartitionKey& key,
                            std::vector<Gap>* segments);
  absl::Status ForgetOutdatedPieces(const CutSource& source, const Checkpoint& checkpoint,
                                    std::vector<Gap>* segments);
  void AddGaps(const Gap& segment);
  absl::Status OrderGaps(const CutSource& source);
  // Appends bytes of the gap to the chunk, and advances the gap past them.
  absl::StatusOr<SegmentPiece> ReadPiece(Gap* gap, std::string* chunk) const;
  // Reads the next chunk into staged_.
  absl::Status StageChunk();
  absl::Status UploadManifest();

  FileSystem* file_system_;
  ChunkInventory* inventory_;
  int64_t after_point_;
  std::set<PartitionKey>* short_lived_;
  LogChanges changes_;
  std::deque<Gap> gaps_;
  absl::Status deleted_;          // the error for the first gap whose segment was deleted
  std::vector<NewChunk> staged_;  // read, but not uploaded yet
  std::vector<StagedPiece> staged_pieces_;
  std::optional<ChunkRef> manifest_;
  int64_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
