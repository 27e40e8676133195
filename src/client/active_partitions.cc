#include "client/active_partitions.h"

#include <bit>
#include <utility>

namespace eventlog::inline v1::internal {

void ActivePartitions::Reset(std::size_t count) {
  for (Watcher& watcher : watchers_) {
    if (watcher.partition != nullptr) watcher.partition->waiters()->Remove(&watcher);
  }
  count_ = count;
  watchers_ = std::vector<Watcher>(is_wide() ? count : 0);
  words_ = std::vector<std::atomic<uint64_t>>((watchers_.size() + kWordBits - 1) / kWordBits);
  ActivateAll();
}

void ActivePartitions::ActivateAll() {
  for (std::size_t word = 0; word < words_.size(); ++word) {
    const bool is_full = (word + 1) * kWordBits <= count_;
    words_[word].store(is_full ? ~uint64_t{0} : BitOf(count_) - 1);
  }
}

void ActivePartitions::Abandon() {
  for (Watcher& watcher : watchers_) watcher.partition.reset();
}

std::size_t ActivePartitions::FindBit(std::size_t index) const {
  uint64_t wanted = ~(BitOf(index) - 1);
  for (std::size_t word = index / kWordBits; word < words_.size(); ++word) {
    const uint64_t bits = words_[word].load() & std::exchange(wanted, ~uint64_t{0});
    if (bits != 0) return word * kWordBits + static_cast<std::size_t>(std::countr_zero(bits));
  }
  return count_;
}

void ActivePartitions::Deactivate(std::size_t index, Partition* partition) {
  words_[index / kWordBits].fetch_and(~BitOf(index));
  Watcher& watcher = watchers_[index];
  if (partition == nullptr || watcher.is_registered.exchange(true)) return;
  if (watcher.partition == nullptr) {
    watcher.owner = this;
    watcher.partition = partition->shared_from_this();
  }
  partition->waiters()->Add(&watcher);
}

bool ActivePartitions::Watcher::OnNotify(Wakeups* wakeups) {
  is_registered.store(false);
  owner->Activate(static_cast<std::size_t>(this - owner->watchers_.data()));
  owner->on_activation_->Notify(wakeups);
  return false;
}

}  // namespace eventlog::inline v1::internal
