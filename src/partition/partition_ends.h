// The offsets at which a partition begins and ends, and the readers that wait for new records:
//
//   log start <= high watermark <= log end
//
// They change under the partition's lock. The first two can also be read without it.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/assert.h"
#include "base/mutex.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

class PartitionEnds {
 public:
  // `mutex`: the partition's lock.
  explicit PartitionEnds(Mutex* mutex) : waiters_(mutex) {}

  int64_t log_start() const { return log_start_.load(std::memory_order_acquire); }
  int64_t high_watermark() const { return high_watermark_.load(std::memory_order_acquire); }
  const std::atomic<int64_t>* shared_high_watermark() const { return &high_watermark_; }
  WaitSet* waiters() { return &waiters_; }

  // --- under the partition's lock
  int64_t log_end() const { return log_end_; }
  // Starts with the records from `log_start` to `end`, which are all visible.
  void Restart(int64_t log_start, int64_t end) {
    EVENTLOG_ASSERT(0 <= log_start && log_start <= end);
    log_end_ = end;
    log_start_.store(log_start, std::memory_order_release);
    high_watermark_.store(end);
  }
  void SetLogStart(int64_t offset) {
    EVENTLOG_ASSERT(log_start() <= offset && offset <= high_watermark());
    log_start_.store(offset, std::memory_order_release);
  }
  void SetLogEnd(int64_t offset) {
    EVENTLOG_ASSERT(high_watermark() <= offset);
    log_end_ = offset;
  }
  // Makes the records below `offset` visible and wakes the waiting readers. None is missed: a
  // reader that saw the old value takes the partition's lock to register and then looks again.
  void Show(int64_t offset, Wakeups* wakeups) {
    EVENTLOG_ASSERT(high_watermark() <= offset && offset <= log_end_);
    Publish(offset, wakeups);
  }
  // Makes the records from `first_offset` to the log end visible, which are safe immediately. All
  // records before them must be visible already.
  void ShowAppended(int64_t first_offset, Wakeups* wakeups) {
    EVENTLOG_ASSERT(high_watermark() == first_offset);
    Publish(log_end_, wakeups);
  }

 private:
  void Publish(int64_t offset, Wakeups* wakeups) {
    high_watermark_.store(offset, std::memory_order_release);
    waiters_.NotifyLocked(wakeups);
  }

  int64_t log_end_ = 0;
  std::atomic<int64_t> high_watermark_{0};
  std::atomic<int64_t> log_start_{0};
  WaitSet waiters_;
};

}  // namespace eventlog::inline v1::internal
