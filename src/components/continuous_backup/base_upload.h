// Uploads a base, one chunk at a time: the segments of a cut, and the manifest that lists them.
// Segment bytes that the store already has are not read again.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/object_format.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Only one object at a time may use an inventory.
class BaseUpload {
 public:
  enum class Outcome {
    kUnfinished,
    kFinished,
    kOutdated,  // the log has deleted a segment; begin again with a newer cut
  };

  // Decides what to upload, and reads the records that are in no segment. The cut must list the
  // segments. Sets its end offsets to those that the base reaches. Fails like FindCut.
  static absl::StatusOr<BaseUpload> Plan(const CutSource& source, LogCut* cut,
                                         ChunkInventory* inventory);

  // Verifies and uploads the next chunk. `after_point` is the store's newest point. After an error
  // of the store, it can be called again. DataLoss: a segment of the log is corrupt.
  absl::StatusOr<Outcome> Advance(int64_t after_point);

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
    std::shared_ptr<File> file;   // if it is kept open, so that its deletion does no harm
  };

  BaseUpload(FileSystem* file_system, ChunkInventory* inventory)
      : file_system_(file_system), inventory_(inventory) {}
  absl::Status AddPartition(const CutSource& source, LogCut* cut, const PartitionKey& key,
                            std::vector<Gap>* segments);
  absl::Status ForgetOutdatedPieces(std::vector<Gap>* segments);
  void AddGaps(const Gap& segment);
  absl::Status OrderGaps();
  // Appends bytes of the gap to the chunk, and advances the gap past them.
  absl::StatusOr<SegmentPiece> ReadPiece(Gap* gap, std::string* chunk) const;
  absl::Status UploadManifest(int64_t after_point);

  FileSystem* file_system_;
  ChunkInventory* inventory_;
  LogChanges changes_;
  std::deque<Gap> gaps_;
  std::optional<ChunkRef> manifest_;
  int64_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
