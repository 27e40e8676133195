// Tells the observer that open transactions hold back a reader (LogEvent::Kind::kHeldBack). Under a
// transactional producer that is the normal state for moments at a time, so after a reader's first
// event, only transactions that last are reported.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <tuple>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Queues the event for these partitions, unless there are none. The caller must hold a Call.
void ReportHeldBack(Engine* engine, absl::Span<const Partition* const> held);

// Thread-safe.
class HeldBackNotice {
 public:
  // `held` lists the partitions in which the reader is held back now. The caller must hold a Call.
  void Update(Engine* engine, absl::Span<const Partition* const> held) EVENTLOG_LOCKS(mutex_) {
    if (!held.empty() || is_held_.load(std::memory_order_relaxed)) UpdateHeld(engine, held);
  }
  // Makes Update treat the reader as new.
  void Reset() EVENTLOG_LOCKS(mutex_);

 private:
  using Transaction = std::tuple<int32_t, int32_t, int64_t>;  // topic id, partition, first offset

  void UpdateHeld(Engine* engine, absl::Span<const Partition* const> held) EVENTLOG_LOCKS(mutex_);

  std::atomic<bool> is_held_{false};
  Mutex mutex_;
  bool has_reported_ ABSL_GUARDED_BY(mutex_) = false;
  // When to report each transaction, in monotonic time. Infinite once it is reported.
  std::map<Transaction, absl::Duration> due_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
