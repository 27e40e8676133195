// Bounds the memory that the filters and page directories of one log's key indexes and key
// summaries use. Eviction follows the CLOCK algorithm.
//
// That limit is 32 MiB. It does not cover the in-memory index of a partition's newest one or two
// segments, which the first key lookup begins. If segments roll early, that index can span more of
// them, up to about 524,288 records. It uses up to 48 bytes per record and 64 bytes per batch.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>

#include "base/mutex.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class KeyIndexCache {
 public:
  // The base class of a cached object. The key index or summary that loaded it holds only a weak
  // pointer to it.
  struct Entry {
    void MarkUsed() const { used.store(true, std::memory_order_relaxed); }

    int64_t bytes = 0;
    mutable std::atomic<bool> used{true};  // CLOCK reference bit
  };

  explicit KeyIndexCache(int64_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  // Keeps the entry alive until it is evicted. Ignores an entry that exceeds the capacity.
  void Keep(std::shared_ptr<const Entry> entry);
  // Evicts an entry that is no longer needed, if it is cached.
  void Drop(const Entry* entry);
  int64_t capacity_bytes() const { return capacity_bytes_; }
  int64_t bytes() const;

 private:
  const int64_t capacity_bytes_;
  mutable Mutex mutex_;
  std::deque<std::shared_ptr<const Entry>> entries_ ABSL_GUARDED_BY(mutex_);  // in eviction order
  int64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace eventlog::inline v1::internal
