// Reads one partition's records from the log's files while another process may have the log open:
// the records in segments, followed by those that are only in the arena or the journal.
//
// It merges them as recovery does (R15). Bytes that fail verification are not necessarily corrupt:
// the writer may still be writing them, or may have reused their space. They are reported as
// corrupt only if the files have stopped changing.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "inspect/log_tail.h"
#include "inspect/sealed_partition.h"
#include "inspect/stored_record.h"

namespace eventlog::inline v1::inspect {

// A snapshot of the partition as of Open or the last Refresh. Not thread-safe. Every method can
// fail with the errors of SealedPartition.
class StoredPartition {
 public:
  // Opens the partition. Set `tail_is_new` to skip refreshing `tail`, if the caller has already
  // refreshed it for the current read request.
  static absl::StatusOr<StoredPartition> Open(std::shared_ptr<LogTail> tail,
                                              const internal::CatalogTopic& topic, int32_t number,
                                              bool tail_is_new = false);

  const std::string& topic() const { return sealed_.topic(); }
  int32_t topic_id() const { return sealed_.topic_id(); }
  int32_t number() const { return sealed_.number(); }
  int64_t log_start_offset() const { return sealed_.log_start_offset(); }
  int64_t end_offset() const { return end_offset_; }

  // Whether the writer may append this partition's records to the arena. Such appends trigger no
  // file change notification.
  bool MayBeInArena() const;
  // Whether the segments have records beyond end_offset() that are hidden because they may not be
  // synced yet.
  bool HasUnproven() const { return end_offset_ < sealed_.end_offset(); }

  // Extends the snapshot with new records. The caller must refresh the LogTail first. For
  // `files_changed`, see SealedPartition::Extend. OutOfRange (kLogTruncated, ActualOffset): the log
  // was truncated at that offset, which removed records that Read has already returned. This error
  // is reported once.
  absl::Status Refresh(bool files_changed = true);
  // Like Refresh after LogTail::RefreshArena. It reads no file, and requires MayBeInArena.
  void ExtendFromTail() { FindEnd(end_offset_); }
  // Like Refresh, but reloads the partition from scratch. Call it when one of its segment files has
  // disappeared.
  absl::Status Reload();

  // Records that the caller has read up to the offset `upto`, and the leader epoch of the last
  // record. Callers that fetch records without Read need this to detect a later truncation.
  void MarkRead(int64_t upto, int32_t leader_epoch) {
    read_upto_ = upto;
    read_epoch_ = leader_epoch;
  }
  SealedPartition& sealed() { return sealed_; }
  // Returns the journal and arena frames from `offset` to the end offset. Valid until the next
  // LogTail::Refresh.
  std::vector<const TailFrame*> FramesFrom(int64_t offset) const;

  // These methods behave like those of SealedPartition. Read can also return the kLogTruncated
  // error described at Refresh.
  absl::StatusOr<StoredRecords> Read(int64_t offset);
  absl::StatusOr<int64_t> RecordCount();
  absl::StatusOr<std::optional<int64_t>> NewestTimestampMs();
  // Returns the timestamp of the first record, or nullopt if there are no records.
  absl::StatusOr<std::optional<int64_t>> OldestTimestampMs();
  // Returns the size of the segments and of the records after them, excluding preallocated space.
  absl::StatusOr<int64_t> Bytes();

 private:
  StoredPartition(std::shared_ptr<LogTail> tail, SealedPartition sealed);
  PartitionKey key() const { return {topic_id(), number()}; }
  absl::Status Load(bool tail_is_new = false);
  void FindEnd(int64_t known_end);
  int64_t FindDurableEnd(int64_t known_end);
  bool HasGap() const;
  absl::StatusOr<StoredRecords> ReadBelowEnd(int64_t offset);
  absl::Status CheckNotTruncated();
  absl::StatusOr<int64_t> FindTruncation();
  absl::Status TruncatedError(int64_t offset) const;

  std::shared_ptr<LogTail> tail_;
  SealedPartition sealed_;
  ReaderSync sync_;  // decides when to fsync the segments
  absl::Duration unproven_since_ = {};
  int64_t end_offset_ = 0;
  // The end offset and leader epoch of the records that Read has returned. They are used to detect
  // that those records were truncated.
  int64_t read_upto_ = 0;
  int32_t read_epoch_ = 0;
  uint64_t generation_ = 0;  // the log's generation at the last truncation check
};

}  // namespace eventlog::inline v1::inspect
