#include "partition/key_table.h"

#include <algorithm>
#include <bit>

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kInitialSlots = 64;

}  // namespace

std::size_t KeyTable::SlotIndexOf(uint64_t hash) const {
  const std::size_t mask = newest_.size() - 1;
  std::size_t place = static_cast<std::size_t>(hash) & mask;
  for (; newest_[place] != kFree; place = (place + 1) & mask) {
    const int64_t number = NumberIn(newest_[place]);
    if (IsHeld(number) && At(number).hash == hash) break;
  }
  return place;
}

int64_t KeyTable::FirstFrom(int64_t offset) const {
  int64_t low = first_number_;
  for (int64_t high = next_number_; low < high;) {
    const int64_t middle = low + (high - low) / 2;
    if (At(middle).offset < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

int64_t KeyTable::EntryOf(int64_t offset, uint64_t hash) const {
  for (int64_t number = FirstFrom(offset); IsHeld(number) && At(number).offset == offset;
       ++number) {
    if (At(number).hash == hash) return number;
  }
  return -1;
}

void KeyTable::Add(uint64_t hash, int64_t offset, std::size_t position) {
  if (4 * (used_slots_ + 1) > 3 * newest_.size() || next_number_ - slot_base_ > UINT32_MAX) {
    Rehash();
  }
  uint32_t* const newest = &newest_[SlotIndexOf(hash)];
  const bool is_first = *newest == kFree;
  const uint32_t back = is_first ? 0 : static_cast<uint32_t>(next_number_ - NumberIn(*newest));
  if (chunks_.empty() || chunks_.back().size() == kChunkEntries) {
    chunks_.emplace_back().reserve(next_number_ == 0 ? 1 : kChunkEntries);
  }
  chunks_.back().push_back({hash, offset, back, static_cast<uint32_t>(position)});
  if (is_first) ++used_slots_;
  *newest = SlotFor(next_number_++);
}

// Rebuilds newest_ from the entries instead of the old slots. That reads memory sequentially, and
// needs no copy of the old slots.
void KeyTable::Rehash() {
  const auto hashes = static_cast<std::size_t>(std::count_if(
      newest_.begin(), newest_.end(), [this](uint32_t slot) { return IsHeld(NumberIn(slot)); }));
  newest_ = std::vector<uint32_t>();
  newest_.resize(std::max(kInitialSlots, std::bit_ceil(2 * (hashes + 1))), kFree);
  slot_base_ = first_number_ - kFirstSlot;
  used_slots_ = hashes;
  for (int64_t number = first_number_; number < next_number_; ++number) {
    newest_[SlotIndexOf(At(number).hash)] = SlotFor(number);
  }
}

void KeyTable::AddAll(const KeyTable& newer) {
  for (int64_t number = newer.first_number_; number < newer.next_number_; ++number) {
    const Entry& entry = newer.At(number);
    Add(entry.hash, entry.offset, entry.position);
  }
}

void KeyTable::TruncateTo(int64_t end) {
  for (const int64_t kept_end = FirstFrom(end); next_number_ > kept_end; --next_number_) {
    const int64_t last = next_number_ - 1;
    newest_[SlotIndexOf(At(last).hash)] = SlotFor(Previous(last));
    chunks_.back().pop_back();
    if (chunks_.back().empty()) chunks_.pop_back();
  }
}

void KeyTable::ForgetBelow(int64_t begin) {
  first_number_ = FirstFrom(begin);
  begin_ = std::max(begin_, begin);
  const int64_t unused_chunks = (first_number_ - chunks_base_) / int64_t{kChunkEntries};
  chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(unused_chunks));
  chunks_base_ += unused_chunks * int64_t{kChunkEntries};
}

KeyTable::Found KeyTable::FindBelow(uint64_t hash, int64_t before) const {
  for (int64_t number = Newest(hash); IsHeld(number); number = Previous(number)) {
    const Entry& entry = At(number);
    if (entry.offset < before) return {entry.offset, entry.position};
  }
  return {};
}

bool KeyTable::HasRecordFrom(int64_t from, uint64_t hash, absl::Span<const uint64_t> others) const {
  for (int64_t number = Newest(hash); IsHeld(number) && At(number).offset >= from;
       number = Previous(number)) {
    const auto has = [&](uint64_t other) { return EntryOf(At(number).offset, other) >= 0; };
    if (std::all_of(others.begin(), others.end(), has)) return true;
  }
  return false;
}

bool KeyTable::FindAll(uint64_t hash, int64_t from, int64_t before, std::size_t max_records,
                       std::vector<int64_t>* offsets) const {
  if (before <= begin_) return false;
  int64_t number = Newest(hash);
  if (IsHeld(number) && At(number).offset > before) {
    // Approach the hash's first entry at or after `before` from both sides. Following the chain is
    // faster if the hash is rare, and scanning is faster if it is frequent.
    int64_t scanned = FirstFrom(before);
    for (; number > scanned && At(scanned).hash != hash; ++scanned) number = Previous(number);
    number = std::min(number, scanned);
  }
  for (; IsHeld(number) && At(number).offset >= from; number = Previous(number)) {
    if (At(number).offset >= before) continue;
    if (max_records-- == 0) return true;
    offsets->push_back(At(number).offset);
  }
  return false;
}

}  // namespace eventlog::inline v1::internal
