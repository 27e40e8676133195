// Reads one partition's records from its segment files while another process may have the log open.
// Takes no lock and writes nothing.
//
// It relies on these invariants:
// - The catalog and the checkpoint are replaced atomically.
// - A segment is written sequentially, and written bytes never change. The first incomplete batch
//   therefore marks the current end of the partition. If the checkpoint records a higher end
//   offset, that batch is corrupt.
// - The writer makes a new checkpoint before it deletes a segment, both in retention (R12) and in
//   compaction (R21). So if a file is missing, the reader must reread the checkpoint.
//
// This class reads only batches in segments. stored_partition.h adds the newer records from the
// journal and the arena. The last batches of a bulk write may be visible here before they are
// acknowledged.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "format/identity.h"
#include "format/stored_batch.h"
#include "inspect/log_metadata.h"
#include "inspect/stored_record.h"

namespace eventlog::inline v1::internal {
class SegmentIndex;
}  // namespace eventlog::inline v1::internal

namespace eventlog::inline v1::inspect {

// A snapshot of the partition as of the last Load or Extend. Not thread-safe.
//
// Every method can also fail with: the errors of LogMetadata; NotFound (kUnknownTopic: the topic
// has been deleted); DataLoss (kCorruptData, kDurableDataMissing); Unavailable if the files change
// faster than they can be read.
class SealedPartition {
 public:
  // The partition is empty until Load is called.
  SealedPartition(std::shared_ptr<LogMetadata> metadata, const internal::CatalogTopic& topic,
                  int32_t partition);

  const std::string& topic() const { return topic_; }
  int32_t topic_id() const { return topic_id_; }
  int32_t number() const { return identity_.partition; }
  // Returns the log's generation at the last Load. Each recovery starts a new generation.
  uint64_t generation() const { return generation_; }
  int64_t log_start_offset() const { return log_start_offset_; }
  int64_t end_offset() const { return end_offset_; }
  // Returns the offset below which the checkpoint guarantees that records are durable.
  int64_t proven_end_offset() const {
    return std::max(proven_.log_start_offset, proven_.end_offset);
  }
  // Returns the base offset of the segment that the checkpoint references, or -1.
  int64_t checkpointed_segment() const { return proven_.segment_base_offset; }
  // Returns the end of the last segment that a compaction or an erasure has written, or 0. Its
  // records are durable, and its batches may be larger than the original ones.
  int64_t rewritten_end_offset() const;

  // Lists and reads the files from scratch.
  absl::Status Load();
  // Extends the snapshot with newly written batches. The caller must refresh the LogMetadata first.
  // Pass `files_changed` = false if the partition's directory is known to be unchanged since the
  // last call.
  absl::Status Extend(bool files_changed);
  // Fsyncs all batches found so far, as the writer does (R10). This does not affect the writer.
  absl::Status Sync();

  // The transaction state of the batches up to end_offset().
  const internal::PartitionTransactions& transactions() const { return transactions_; }
  // Returns the records of the batch that contains `offset`. If `offset` is the end offset, the
  // result has no records and its next_offset is `offset`. OutOfRange (kBelowLogStart,
  // ActualOffset): the records were deleted, possibly during this call.
  absl::StatusOr<StoredRecords> Read(int64_t offset);
  // Returns the number of records. Assumes one record per offset in segments that were never
  // compacted.
  absl::StatusOr<int64_t> RecordCount();
  // Returns the largest timestamp in the last non-empty segment, or nullopt if there are no
  // records.
  absl::StatusOr<std::optional<int64_t>> NewestTimestampMs();
  // Returns the total size of the segments, excluding space preallocated after the last batch.
  absl::StatusOr<int64_t> Bytes();
  // The part of a segment up to the end of its last complete batch. Extents() returns one per
  // segment, oldest first.
  struct Extent {
    internal::SegmentName name = {};
    int64_t end_offset = 0;
    int64_t end_position = 0;
  };
  absl::StatusOr<std::vector<Extent>> Extents();

 private:
  struct SegmentFile {
    internal::SegmentName name = {};
    int64_t end_offset = 0;
    int64_t end_position = -1;  // -1 means the file size
    int64_t synced_upto = -1;   // the segment's end offset at the last Sync
  };
  // A cursor over the batch headers of a segment.
  struct BatchStep {
    internal::BatchHeader header = {};
    int64_t position = 0;
    int64_t next_position = 0;
    int64_t next_offset = 0;
  };

  absl::StatusOr<bool> LoadOnce();
  absl::StatusOr<bool> HasChanged();
  absl::Status CheckTopicExists() const;
  void TakeCheckpoint();
  absl::Status ListFiles(bool is_open);
  absl::Status FindEnd();
  absl::Status FindFirstHole();
  absl::StatusOr<bool> GrowLastSegment();
  absl::StatusOr<bool> AddNextSegment();
  absl::Status ScanLastSegment();
  absl::Status NoteTransactions(int64_t from);
  absl::StatusOr<std::vector<Extent>> ExtentsOnce();
  template <typename Once>
  auto WithFreshFiles(Once once) -> decltype(once());

  std::size_t FindSegment(int64_t offset) const;
  absl::StatusOr<BatchStep> OpenSegment(std::size_t index);
  absl::StatusOr<bool> NextBatch(BatchStep* step);
  void LoadIndex();
  BatchStep StepNear(int64_t offset) const;
  absl::StatusOr<bool> NextIndexed(BatchStep* step);
  absl::StatusOr<std::vector<internal::StoredBatch>> ReadBatches(int64_t offset);
  absl::StatusOr<std::optional<int64_t>> NewestTimestampOnce();
  absl::StatusOr<int64_t> RecordCountOnce();
  absl::StatusOr<int64_t> CountInSegment(std::size_t index);
  absl::StatusOr<std::vector<StoredRecord>> RecordsOf(const internal::StoredBatch& batch) const;

  std::shared_ptr<LogMetadata> metadata_;
  std::string directory_;  // the partition's directory
  std::string topic_;
  int32_t topic_id_ = 0;
  internal::PartitionIdentity identity_;
  int64_t checkpoint_version_ = 0;  // LogMetadata::checkpoint_version() when proven_ was read
  uint64_t generation_ = 0;
  int64_t log_start_offset_ = 0;
  int64_t end_offset_ = 0;
  internal::PartitionCheckpoint proven_ = {};
  internal::PartitionTransactions transactions_ = {};
  std::vector<SegmentFile> segments_;
  // The segment file that is currently open for reading.
  std::unique_ptr<File> file_;
  std::size_t open_index_ = 0;
  std::string path_;
  int64_t limit_ = 0;
  // Sparse index of the batches in indexed_segment_. It is loaded from the index file if there is
  // one. Otherwise it covers only the batches scanned so far.
  internal::SegmentName indexed_segment_ = -1;
  std::shared_ptr<internal::SegmentIndex> index_;  // of indexed_segment_
  int64_t indexed_upto_ = 0;  // file position up to which index_ covers the segment
  // The batches that Read has buffered, and the index of the next one to return.
  std::vector<internal::StoredBatch> batches_;
  std::size_t next_batch_ = 0;
  // Where the last read ended, so that a sequential read of the same segment needs no index lookup.
  internal::SegmentName cursor_segment_ = -1;
  int64_t cursor_offset_ = -1;
  int64_t cursor_position_ = 0;
};

}  // namespace eventlog::inline v1::inspect
