// An internal topic whose records are state changes: committed offsets, or work queue progress. The
// resulting state is kept in memory and stored in each checkpoint. Open therefore replays only the
// records written after the checkpoint, and earlier records can be deleted.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "catalog/topic_config.h"
#include "format/checkpoint.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// The new log start offset of a partition, at most its high watermark.
struct LogStart {
  std::shared_ptr<Partition> partition;
  int64_t offset = 0;
};

class CheckpointedTopic {
 public:
  virtual ~CheckpointedTopic() = default;

  // Loads the state from the checkpoint and replays the records written after it. Sets `*is_ahead`
  // if the state refers to records that the log has lost. The caller must then write a new
  // checkpoint before any append, because appends would reuse the lost offsets.
  virtual absl::Status Load(Checkpoint* checkpoint, bool* is_ahead) = 0;
  // Whether the checkpoint's state includes records that are not yet applied to the state in
  // memory. Those records may already be deleted, so the caller must Load instead of CatchUp.
  virtual bool IsBehind(const Checkpoint& checkpoint) const = 0;
  // Replays the topic's records that are not yet applied to the state in memory.
  virtual absl::Status CatchUp() = 0;
  // Copies the state into the checkpoint. Call it before the checkpoint's first fsync, so that the
  // fsyncs cover every record in the snapshot.
  virtual void Snapshot(Checkpoint* checkpoint) = 0;
  // Returns the topic's partitions, each with the offset below which its records are no longer
  // needed once this checkpoint is durable. If `checkpoint` is null, uses the state in memory.
  virtual std::vector<LogStart> Covered(const Checkpoint* checkpoint) const = 0;
};

// `segment_bytes` should be small, because only whole segments are deleted.
inline TopicConfig ConfigOfCheckpointedTopic(int32_t partitions, int64_t segment_bytes) {
  TopicConfig config;
  config.partitions = partitions;
  config.durability = Durability::kProcess;
  config.segment_bytes = segment_bytes;
  return config;
}

// All such topics of one log.
using CheckpointedTopics = absl::Span<CheckpointedTopic* const>;

// Brings committed offsets and work queues up to date.
absl::Status CatchUp(CheckpointedTopics topics);

// Returns the log start offset that deletes every segment whose records are all below `upto`.
LogStart CoveredUpTo(std::shared_ptr<Partition> partition, int64_t upto);

}  // namespace eventlog::inline v1::internal
