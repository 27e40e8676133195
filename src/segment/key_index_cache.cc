#include "segment/key_index_cache.h"

#include <utility>

namespace eventlog::inline v1::internal {

void KeyIndexCache::Keep(std::shared_ptr<const Entry> entry) {
  if (entry->bytes > capacity_bytes_) return;
  MutexLock lock(&mutex_);
  while (bytes_ + entry->bytes > capacity_bytes_) {
    std::shared_ptr<const Entry> oldest = std::move(entries_.front());
    entries_.pop_front();
    if (oldest->used.exchange(false, std::memory_order_relaxed)) {
      entries_.push_back(std::move(oldest));
    } else {
      bytes_ -= oldest->bytes;
    }
  }
  bytes_ += entry->bytes;
  entries_.push_back(std::move(entry));
}

void KeyIndexCache::Drop(const Entry* entry) {
  MutexLock lock(&mutex_);
  const auto is_entry = [entry](const auto& kept) { return kept.get() == entry; };
  if (std::erase_if(entries_, is_entry) > 0) bytes_ -= entry->bytes;
}

int64_t KeyIndexCache::bytes() const {
  MutexLock lock(&mutex_);
  return bytes_;
}

}  // namespace eventlog::inline v1::internal
