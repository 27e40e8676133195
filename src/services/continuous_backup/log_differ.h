// Remembers the state of the log that the store has, and computes the changes up to a newer cut.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "continuous_backup/object_format.h"
#include "continuous_backup/partition_changes.h"

namespace eventlog::inline v1::internal {

using EndOffsets = std::map<PartitionKey, int64_t>;
EndOffsets EndsOfCut(const LogCut& cut);

struct LogDifference {
  LogChanges changes = {};
  std::vector<ChunkRef> parts = {};  // they are stored, and precede the batches of `changes`
  bool has_deletions = false;        // of records or topics, other than internal ones
  std::string gap = {};              // names records that were deleted before they could be read
};

// Not thread-safe.
class LogDiffer {
 public:
  // Begins at a state that the store has. A partition that is not in `ends` ends at 0.
  LogDiffer(LogMetadataFiles metadata, const EndOffsets& ends);

  // Returns the changes up to `cut`, and from then on assumes that the store has them. Sets the
  // cut's end offsets to those that the changes reach. If the restorable state is unchanged, the
  // changes are empty. Returns nullopt if only a new base can describe the cut. Fails like FindCut,
  // and then changes nothing. `was_unobserved` means that the log may have been repaired since.
  absl::StatusOr<std::optional<LogDifference>> Advance(const CutSource& source, LogCut* cut,
                                                       PartUploader* parts, bool was_unobserved);

  // The metadata of the last cut.
  const LogMetadataFiles& metadata() const { return metadata_; }
  uint64_t state_hash() const { return state_hash_; }

 private:
  using Progress = std::map<PartitionKey, PartitionProgress>;

  // The state of one call of Advance.
  struct Pass {
    const CutSource& source;
    LogCut& cut;
    PartUploader& parts;
    bool was_reopened = false;
    bool may_be_repaired = false;
    Progress progress = {};
    LogDifference difference = {};
    int64_t batch_bytes = 0;  // of difference.changes

    absl::Status Add(const PartitionKey& key, PartitionChanges changes);
  };

  void SetMetadata(LogMetadataFiles metadata);
  PartitionProgress StoredProgress(const PartitionKey& key, bool was_reopened) const;
  void NoteDeletions(const CatalogTopic& topic, int32_t number, Pass* pass) const;
  // Returns false if a new base is needed.
  absl::StatusOr<bool> ReadTopic(const CatalogTopic& topic, Pass* pass) const;

  LogMetadataFiles metadata_;
  std::map<PartitionKey, PartitionCheckpoint> entries_;  // of metadata_.checkpoint
  bool is_checkpoint_stored_ = true;
  Progress progress_;
  uint64_t state_hash_;
};

}  // namespace eventlog::inline v1::internal
