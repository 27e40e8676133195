// Tracks the partitions whose acknowledged records have bypassed the journal, in a bulk write or
// through the arena. The next journal group records the high watermarks of those partitions in a
// watermark note (R22), which backups use. Appends do no extra work for this, because the tracker
// reads the high watermarks when a group is built.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <list>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

class WatermarkTracker;

// The tracker's view of one partition.
class WatermarkSource {
 public:
  static constexpr int64_t kOpenEnded = std::numeric_limits<int64_t>::max();

  // `high_watermark` must outlive this object. `tracker` is null if there is no journal.
  WatermarkSource(std::shared_ptr<WatermarkTracker> tracker, int32_t topic_id, int32_t partition,
                  const std::atomic<int64_t>* high_watermark)
      : tracker_(std::move(tracker)),
        topic_id_(topic_id),
        partition_(partition),
        high_watermark_(high_watermark) {}
  ~WatermarkSource() { StopTracking(); }
  WatermarkSource(const WatermarkSource&) = delete;
  WatermarkSource& operator=(const WatermarkSource&) = delete;

  // Tracks the partition until a watermark note with at least `end_offset` has been written. Call
  // it before records that bypass the journal become visible. Replaces the `end_offset` of any
  // earlier call.
  void TrackUntil(int64_t end_offset);
  void StopTracking();

 private:
  friend class WatermarkTracker;

  const std::shared_ptr<WatermarkTracker> tracker_;
  const int32_t topic_id_;
  const int32_t partition_;
  const std::atomic<int64_t>* const high_watermark_;
  // Guarded by the tracker's lock.
  bool is_tracked_ = false;
  std::list<WatermarkSource*>::iterator place_;
  int64_t until_ = 0;
  int64_t noted_ = 0;      // high watermark in the last note that was written
  int64_t collected_ = 0;  // high watermark in the note that is being written
};

// Thread-safe. No other lock is taken while its lock is held.
class WatermarkTracker {
 public:
  // Whether any partition other than `except` has acknowledged records that are covered neither by
  // a journal frame nor by a watermark note. `except` may be null.
  bool HasUnnoted(const WatermarkSource* except) const;

  // Called by the group commit leader. Collect adds a watermark note to `group` if one is needed,
  // and returns whether it did. Call it after all other frames were added. Call OnWritten only if
  // Collect returned true and the group was written.
  bool Collect(GroupBuilder* group) EVENTLOG_LOCKS(mutex_) {
    return !is_empty_.load(std::memory_order_acquire) && CollectTracked(group);
  }
  void OnWritten();

 private:
  friend class WatermarkSource;

  bool CollectTracked(GroupBuilder* group) EVENTLOG_LOCKS(mutex_);
  void Remove(WatermarkSource* source) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::list<WatermarkSource*> tracked_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> is_empty_{true};
};

}  // namespace eventlog::inline v1::internal
