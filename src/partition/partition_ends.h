// A partition's start and end offsets, and the readers that wait for new records:
//
//   log start <= high watermark <= log end
//
// The offsets are modified under the partition's lock. The log start offset and the high watermark
// can be read without it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "base/change_table.h"
#include "base/mutex.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

class PartitionEnds {
 public:
  // `mutex` is the partition's lock.
  explicit PartitionEnds(Mutex* mutex) : waiters_(mutex) {}

  int64_t log_start() const { return log_start_.load(std::memory_order_acquire); }
  int64_t high_watermark() const { return high_watermark_.load(std::memory_order_acquire); }
  const std::atomic<int64_t>* shared_high_watermark() const { return &high_watermark_; }
  WaitSet* waiters() { return &waiters_; }

  // --- methods that require the partition's lock
  int64_t log_end() const { return log_end_; }
  // Resets the offsets so that all records from `log_start` to `end` are visible.
  void Restart(int64_t log_start, int64_t end) {
    EVENTLOG_ASSERT(0 <= log_start && log_start <= end);
    MoveLogEnd(end);
    log_start_.store(log_start, std::memory_order_release);
    high_watermark_.store(end);
    Wakeups wakeups;
    waiters_.NotifyLocked(&wakeups);  // a reader's position may have been truncated
  }
  void SetLogStart(int64_t offset) {
    EVENTLOG_ASSERT(log_start() <= offset && offset <= high_watermark());
    log_start_.store(offset, std::memory_order_release);
  }
  void SetLogEnd(int64_t offset) {
    EVENTLOG_ASSERT(high_watermark() <= offset);
    MoveLogEnd(offset);
  }
  // Assigns offsets to `count` records. Call it before they are written.
  void ExtendLogEnd(std::size_t count) { MoveLogEnd(log_end_ + static_cast<int64_t>(count)); }
  // In the owner of a shared log, this tells the guests the log end offset.
  ChangeTable::EndAnnouncer* announcer() { return &announcer_; }
  // Makes the records below `offset` visible and wakes the waiting readers. No wakeup is lost: a
  // reader that saw the old value registers under the partition's lock and then checks again.
  void Publish(int64_t offset, Wakeups* wakeups) {
    EVENTLOG_ASSERT(high_watermark() <= offset && offset <= log_end_);
    StoreAndNotify(offset, wakeups);
  }
  // Publishes the records from `first_offset` to the log end, which are acknowledged immediately.
  // All earlier records must already be visible.
  void PublishAppended(int64_t first_offset, Wakeups* wakeups) {
    EVENTLOG_ASSERT(high_watermark() == first_offset);
    StoreAndNotify(log_end_, wakeups);
  }

 private:
  void MoveLogEnd(int64_t offset) {
    log_end_ = offset;
    announcer_.Announce(offset);
  }
  void StoreAndNotify(int64_t offset, Wakeups* wakeups) {
    high_watermark_.store(offset, std::memory_order_release);
    waiters_.NotifyLocked(wakeups);
  }

  int64_t log_end_ = 0;
  std::atomic<int64_t> high_watermark_{0};
  std::atomic<int64_t> log_start_{0};
  WaitSet waiters_;
  ChangeTable::EndAnnouncer announcer_;
};

}  // namespace eventlog::inline v1::internal
