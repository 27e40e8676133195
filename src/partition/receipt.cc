#include "partition/receipt.h"

#include <algorithm>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

void ReceiptPage::Prepare() {
  count().store(0, std::memory_order_relaxed);
  state().store(kAsked, std::memory_order_release);
}

bool ReceiptPage::Leave(State next) {
  uint32_t asked = kAsked;
  return state().compare_exchange_strong(asked, next);
}

std::vector<ReceiptPart> ReceiptPage::Read() const {
  return {part(0), part(std::min<std::size_t>(count().load(), room()))};
}

// The process may be killed between any two stores, so the receipt must be written before the
// records. The fence prevents the compiler from reordering these stores.
void Receipt::Note(const ReceiptPart& part) {
  MutexLock lock(&mutex_);
  if (!parts_.empty() && parts_.back().records == 0 && parts_.back().topic_id == part.topic_id &&
      parts_.back().partition == part.partition) {  // a retry takes the room of the revoked part
    parts_.pop_back();
    page_.count().store(static_cast<uint32_t>(parts_.size()));
    std::atomic_signal_fence(std::memory_order_seq_cst);
  }
  EVENTLOG_ASSERT(parts_.size() < page_.room());
  *page_.part(parts_.size()) = part;
  parts_.push_back(part);
  page_.count().store(static_cast<uint32_t>(parts_.size()), std::memory_order_release);
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

void Receipt::Clear() {
  MutexLock lock(&mutex_);
  parts_.clear();
  page_.count().store(0);
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

void Receipt::Revoke(int32_t topic_id, int32_t partition, int64_t keep_end) {
  MutexLock lock(&mutex_);
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    ReceiptPart& part = parts_[i];
    if (part.topic_id != topic_id || part.partition != partition) continue;
    // If all records are kept, the page may already belong to the guest's next request.
    if (part.first_offset + part.records <= keep_end) continue;
    part.records =
        static_cast<int32_t>(std::clamp<int64_t>(keep_end - part.first_offset, 0, part.records));
    std::atomic_ref(page_.part(i)->records).store(part.records);
  }
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

}  // namespace eventlog::inline v1::internal
