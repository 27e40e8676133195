// Reads the records that a partition has received since the last point, as batches in the segment
// format. Records from the journal or the arena, and parts of batches, are encoded anew.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "backup/partition_contents.h"
#include "catalog/topic_config.h"
#include "continuous_backup/part_uploader.h"
#include "partition/tail.h"

namespace eventlog::inline v1::internal {

// Collects consecutive records of one partition. Not thread-safe.
class BatchCollector {
 public:
  BatchCollector(const TopicConfig& config, const PartitionIdentity& identity, int64_t offset)
      : compression_(config.compression_type),
        batch_bytes_(config.batch_bytes),
        seed_(identity.Seed()),
        end_offset_(offset) {}

  // Adds the frame's records from end_offset() up to `limit`. The frame must not begin later.
  absl::Status AddFrame(const JournalFrame& frame, int64_t limit);
  // Adds the batch unchanged.
  void AddBatch(const StoredBatch& batch);
  int64_t end_offset() const { return end_offset_; }
  int64_t bytes() const { return std::ssize(batches_) + records_.bytes(); }
  std::string Take();

 private:
  void SealRecords();

  const CompressionType compression_;
  const int64_t batch_bytes_;
  const uint64_t seed_;
  int64_t end_offset_;
  std::string batches_;
  Tail records_;  // those that follow batches_
};

// How much of a partition the store has.
struct PartitionProgress {
  int64_t end_offset = 0;
  // A batch boundary in the log's segments at or before end_offset, from which reading continues.
  PartitionCheckpoint cursor = {};
};

struct ChangesRequest {
  FileSystem* file_system = nullptr;
  const PartitionCut* cut = nullptr;
  const TopicConfig* config = nullptr;
  PartitionProgress stored = {};
  int32_t stored_epoch = 0;  // the log's leader epoch at the last point
  PartitionKey key = {};
  PartUploader* parts = nullptr;  // receives the batches whenever they fill a chunk
};

struct PartitionChanges {
  // They begin at the stored end offset or, if the log has deleted that, at or before its start.
  std::vector<ChunkRef> parts = {};
  std::string batches = {};         // those after the parts
  PartitionProgress progress = {};  // ends before the cut if the log lacks records
};

// Returns nullopt if only a new base can describe the partition: its new records were compacted, or
// the log has replaced stored records. NotFound: a segment was deleted concurrently.
absl::StatusOr<std::optional<PartitionChanges>> ReadPartitionChanges(const ChangesRequest& request);

// Whether the batch before the cursor may differ from the one that the store has, because a repair
// has truncated the log, and it has grown again.
absl::StatusOr<bool> MayBeReplaced(const ChangesRequest& request);

}  // namespace eventlog::inline v1::internal
