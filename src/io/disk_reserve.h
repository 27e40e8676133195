// Sets disk space aside in a reserve file, so that a log can still record progress, make
// checkpoints, delete records and recover once the disk is full. Such work runs inside a Use. A
// file operation that then fails for lack of space takes only what it needs from the reserve, so
// another program that keeps filling the disk cannot take the rest.
//
// The reserve consists of:
// - the size of the journal, whose records a checkpoint or a recovery must copy to segments;
// - twice the minimum, which is a block for each partition plus the size of the checkpoint;
// - a share of the stored records, for dead letters and the results of jobs.
//
// It has at least 0.5 MiB. The journal starts at 0.25 MiB, and grows beyond 4 MiB only while it
// occupies at most a sixteenth of the available space, because the reserve grows with it.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "base/storage_errors.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Methods may block on disk I/O, and may be called under any lock of the log.
class DiskReserve {
 public:
  struct Paths {
    std::string reserve_file;
    std::string segments_directory;
    std::string arena_directory;
  };

  // While a Use exists, the file operations of all threads may take space from the reserve.
  class Use {
   public:
    explicit Use(DiskReserve* reserve) : reserve_(reserve) { ++reserve_->uses_; }
    ~Use();
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

   private:
    DiskReserve* const reserve_;
  };

  // `file_system` and `errors` must outlive it.
  DiskReserve(FileSystem* file_system, Paths paths, StorageErrors* errors)
      : file_system_(file_system), paths_(std::move(paths)), errors_(errors) {}

  // --- the size
  // The reserve file is maintained only while the journal's size is not 0. These two methods never
  // shrink it, because a log that is being opened does not know all its sizes yet.
  void SetJournalBytes(int64_t bytes) EVENTLOG_LOCKS(mutex_);
  void SetPartitionCount(int64_t count) EVENTLOG_LOCKS(mutex_);
  // Grows or shrinks the reserve after a checkpoint. `stored_bytes` is the size of all segments.
  void Resize(int64_t checkpoint_bytes, int64_t stored_bytes) EVENTLOG_LOCKS(mutex_);
  // Deletes the reserve file until the next Resize.
  void ReleaseAll() EVENTLOG_LOCKS(mutex_);

  // --- for appends
  // Whether the disk may be full. Call Refill to find out.
  bool needs_refill() const { return needs_refill_.load(std::memory_order_relaxed); }
  // Whether the last attempt to refill the reserve has failed.
  bool is_disk_full() const { return is_disk_full_.load(std::memory_order_relaxed); }
  // Moves free space into the reserve until that is complete, if needs_refill. Fails with
  // ResourceExhausted (kDiskFull) if the disk has no space for new records afterwards.
  absl::Status Refill() EVENTLOG_LOCKS(mutex_);
  int64_t held_bytes() const EVENTLOG_LOCKS(mutex_);
  // Whether `bytes` of records can be journaled and sealed without endangering the minimum.
  bool CanSpare(int64_t bytes) const EVENTLOG_LOCKS(mutex_);

  // --- for the file system (see monitored_files.h)
  // Whether the file may take space from the reserve. A log can do without the others: the arena,
  // indexes and the output of a compaction.
  bool Covers(std::string_view path) const;
  // Whether files should allocate no more space than they need immediately.
  bool is_space_scarce() const { return is_disk_full() || uses_.load() > 0; }
  void NoteAllocated(int64_t bytes);
  void NoteDiskFull();
  // Call it when an operation that needs about `bytes` has failed for lack of space. Inside a Use,
  // releases space and calls `retry`, until that returns true or the reserve is used up.
  void Supply(int64_t bytes, absl::FunctionRef<bool()> retry) EVENTLOG_LOCKS(mutex_);

 private:
  int64_t MinimumBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t TargetBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void GrowIfNeeded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Update(bool may_shrink) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Allocate(int64_t target_bytes, int64_t margin_bytes, bool may_shrink)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status AllocateInSteps(File* file, int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool Release(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const file_system_;
  const Paths paths_;
  StorageErrors* const errors_;
  std::atomic<int> uses_{0};
  std::atomic<bool> needs_refill_{false};
  std::atomic<bool> is_disk_full_{false};
  std::atomic<bool> has_run_out_{false};  // an operation has lacked space since the last Update
  // The size of the segments at the last checkpoint, plus all allocations since.
  std::atomic<int64_t> stored_bytes_{0};

  mutable Mutex mutex_;
  int64_t journal_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t partition_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t checkpoint_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t held_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // the size of the reserve file
};

}  // namespace eventlog::inline v1::internal
