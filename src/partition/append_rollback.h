// Notifies waiting callers that their records were rolled back, for example because the disk is
// full or the topic was deleted. The offsets of these records are reused.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "base/error.h"

namespace eventlog::inline v1::internal {

// Rollback status of pending appends. The partition sets it, and the threads that wait for those
// appends read it. Thread-safe.
class AppendRollback {
 public:
  // Returns a rollback that covers every offset, for a record that was never appended.
  static std::shared_ptr<const AppendRollback> ForRejectedRecord(const absl::Status& why) {
    auto rollback = std::make_shared<AppendRollback>();
    rollback->Refuse(-1, why);
    return rollback;
  }
  bool Covers(int64_t end_offset) const {
    return end_offset > keep_end_.load(std::memory_order_acquire);
  }
  // Returns the reason for the rollback. Call it only after Covers has returned true.
  absl::Status why() const { return OwnCopy(why_); }

 private:
  friend class RollbackTracker;

  // Marks the records at and above `keep_end` as rolled back. If called repeatedly, the first
  // reason is kept. Calls must not be concurrent.
  void Refuse(int64_t keep_end, const absl::Status& why) {
    const int64_t before = keep_end_.load(std::memory_order_relaxed);
    if (before == INT64_MAX) why_ = OwnCopy(why);  // deep copy for use by other threads
    keep_end_.store(std::min(before, keep_end), std::memory_order_release);
  }

  std::atomic<int64_t> keep_end_{INT64_MAX};
  absl::Status why_;
};

// Gives all records that a partition accepts between two rollbacks the same AppendRollback. A
// waiting caller checks that object, not only its offsets, so the partition can reuse rolled-back
// offsets immediately. Guarded by the partition's lock.
class RollbackTracker {
 public:
  // Returns the AppendRollback for newly accepted records.
  std::shared_ptr<const AppendRollback> Current() {
    if (current_ == nullptr) current_ = std::make_shared<AppendRollback>();
    return current_;
  }
  // Rolls back the records at and above `keep_end`. Older AppendRollback objects are updated too,
  // because records that survived an earlier rollback may be affected by this one.
  void RollBack(int64_t keep_end, const absl::Status& why) {
    if (current_ != nullptr) earlier_.push_back(current_);
    current_.reset();
    std::erase_if(earlier_, [&](const std::weak_ptr<AppendRollback>& earlier) {
      const std::shared_ptr<AppendRollback> held = earlier.lock();
      if (held != nullptr) held->Refuse(keep_end, why);
      return held == nullptr;
    });
  }

 private:
  // null if no record was accepted since the last rollback
  std::shared_ptr<AppendRollback> current_;
  std::vector<std::weak_ptr<AppendRollback>> earlier_;  // kept alive by waiting callers
};

}  // namespace eventlog::inline v1::internal
