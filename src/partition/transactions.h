// The transaction state of a partition, shared by its writer and readers. It tracks the batches
// written to the segments, so it always matches the segment position that a checkpoint records.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "base/mutex.h"
#include "format/record_batch.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Transactions {
 public:
  void Restart(PartitionTransactions state) {
    MutexLock lock(&mutex_);
    state_ = std::move(state);
    Publish();
  }
  // Updates the transaction state from these batches. Call it after writing them to a segment,
  // before readers can see them.
  void Note(absl::Span<const SealedBatch> batches) {
    for (const SealedBatch& batch : batches) {
      if ((batch.header.attributes & (kTransactional | kControlBatch)) == 0) continue;
      MutexLock lock(&mutex_);
      state_.Note(batch.header, batch.body());
      Publish();
    }
  }
  void ForgetBelow(int64_t log_start) {
    MutexLock lock(&mutex_);
    state_.ForgetBelow(log_start);
  }

  PartitionTransactions state() const {
    MutexLock lock(&mutex_);
    return state_;
  }
  std::vector<OpenTransaction> ListOpen() const {
    MutexLock lock(&mutex_);
    return state_.open;
  }
  bool has_any() const {
    MutexLock lock(&mutex_);
    return state_.any;
  }
  // Returns the first offset of the oldest open transaction. All earlier transactions have ended.
  int64_t first_open() const { return first_open_.load(std::memory_order_acquire); }
  std::vector<AbortedTransaction> AbortedIn(int64_t begin, int64_t end) const {
    MutexLock lock(&mutex_);
    return state_.AbortedIn(begin, end);
  }
  bool IsAborted(const BatchHeader& header) const {
    if ((header.attributes & kTransactional) == 0) return false;
    MutexLock lock(&mutex_);
    return state_.IsAborted(header);
  }
  // Call it before IsAborted. In the other order, a concurrent abort would look like a commit.
  bool IsOpen(const BatchHeader& header) const {
    if ((header.attributes & kTransactional) == 0) return false;
    MutexLock lock(&mutex_);
    return state_.IsOpen(header);
  }

 private:
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    first_open_.store(state_.first_open(), std::memory_order_release);
  }

  mutable Mutex mutex_;
  PartitionTransactions state_ ABSL_GUARDED_BY(mutex_);
  std::atomic<int64_t> first_open_{PartitionTransactions::kNoneOpen};
};

}  // namespace eventlog::inline v1::internal
