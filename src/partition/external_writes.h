// Makes the records that another process has written visible in a read-only log or a guest. As in
// the writing process, records that are not in a segment yet are held in the partition's tail.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "base/error.h"
#include "base/mutex.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// The state of a partition that another process writes, as seen by a read-only log or a guest.
struct WrittenPartition {
  std::vector<WrittenSegment> segments = {};
  PartitionTransactions transactions = {};  // transaction state at the end of the segments
  int32_t leader_epoch = 0;                 // the log's current epoch
  int64_t log_start_offset = 0;
  int64_t end_offset = 0;  // records below this offset may be made visible
  // Verified records from the journal and the arena, in offset order. They may not be in the
  // segments yet. All other records are in the segments.
  std::vector<JournalFrame> frames = {};
  // Set if the log went through recovery since the last update. Of the records known until then,
  // those below this offset are now in the segments, and the rest were truncated.
  std::optional<int64_t> recovered_upto = {};
  absl::Status unreadable = {};  // if not OK, why the partition cannot be read
};

// Thread-safe.
class ExternalWrites {
 public:
  // `partition` owns this object.
  explicit ExternalWrites(Partition* partition) : partition_(*partition) {}

  // Drops the state of the writer, without changing a file or an offset. Every record must be
  // acknowledged. Until PublishWritten, only the sealed ones can be read.
  void StopWriting();
  // Makes the records that the other process has written visible to readers in this process.
  void PublishWritten(const WrittenPartition& written);
  // Declares that this process writes the partition. The caller holds the partition's lock.
  void Reset() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    unreadable_ = absl::OkStatus();
    has_writer_ = false;
  }
  // Whether another process writes the partition.
  bool has_writer() const { return has_writer_.load(); }
  // Returns WrittenPartition::unreadable. Always OK if this process writes the log.
  absl::Status CheckReadable() const {
    if (!has_writer()) return absl::OkStatus();
    MutexLock lock(&partition_.mutex_);
    return OwnCopy(unreadable_);
  }

 private:
  void TruncateWritten(int64_t end, int32_t leader_epoch);
  int64_t AddFrames(const WrittenPartition& written, const std::optional<KeyTable>& sealed_keys)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(partition_.mutex_);
  void FollowSegments(const WrittenPartition& written)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(partition_.segment_mutex_);
  void AddWritten(const JournalFrame& frame, int64_t from)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(partition_.mutex_);

  Partition& partition_;
  absl::Status unreadable_ ABSL_GUARDED_BY(partition_.mutex_);
  std::atomic<bool> has_writer_{false};  // changed under the partition's lock
};

}  // namespace eventlog::inline v1::internal
