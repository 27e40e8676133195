#include "base/change_table.h"

#include <utility>

namespace eventlog::inline v1::internal {
namespace {

// Values of Slot::key that identify no partition.
constexpr uint64_t kUnusedSlot = 0;  // ends a search
constexpr uint64_t kFreedSlot = 1;
constexpr uint64_t kClaimedSlot = 2;  // its end offset is not set yet

uint64_t SlotKeyOf(int32_t topic_id, int32_t partition) {
  return uint64_t{1} << 63 | uint64_t{static_cast<uint32_t>(topic_id)} << 32 |
         static_cast<uint32_t>(partition);
}

}  // namespace

bool ChangeTable::has_owner() const {
  constexpr uint32_t kThreadIdMask = 0x3fff'ffff;  // the kernel sets flags in the other bits
  return (owner_thread_.load() & kThreadIdMask) != 0;
}

std::size_t ChangeTable::IndexOf(uint64_t key, std::size_t probe) {
  constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  const auto first = static_cast<std::size_t>(key * kGoldenRatio >> (64 - kSlotBits));
  return (first + probe) % (std::size_t{1} << kSlotBits);
}

std::optional<uint64_t> ChangeTable::MetadataVersion() const {
  const uint64_t ended = changes_ended_.load();
  if (changes_begun_.load() != ended || !has_owner()) return std::nullopt;
  return ended;
}

std::optional<int64_t> ChangeTable::EndOf(int32_t topic_id, int32_t partition) const {
  const uint64_t key = SlotKeyOf(topic_id, partition);
  for (std::size_t probe = 0; probe < kMaxProbes; ++probe) {
    const Slot& slot = slots_[IndexOf(key, probe)];
    const uint64_t found = slot.key.load();
    if (found == kUnusedSlot) break;
    if (found != key) continue;
    const int64_t end = slot.end.load();
    if (slot.key.load() == key && has_owner()) return end;  // the slot may have been reused
    break;
  }
  return std::nullopt;
}

void ChangeTable::EndAnnouncer::Start(std::shared_ptr<ChangeTable> table, int32_t topic_id,
                                      int32_t partition, int64_t end) {
  Stop();
  table_ = std::move(table);
  const uint64_t key = SlotKeyOf(topic_id, partition);
  for (std::size_t probe = 0; table_ != nullptr && probe < kMaxProbes; ++probe) {
    Slot& slot = table_->slots_[IndexOf(key, probe)];
    uint64_t found = slot.key.load();
    if (found > kFreedSlot || !slot.key.compare_exchange_strong(found, kClaimedSlot)) continue;
    slot.end.store(end);
    slot.key.store(key);
    slot_ = &slot;
    return;
  }
}

void ChangeTable::EndAnnouncer::Stop() {
  if (slot_ != nullptr) std::exchange(slot_, nullptr)->key.store(kFreedSlot);
}

}  // namespace eventlog::inline v1::internal
