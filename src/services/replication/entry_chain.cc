#include "replication/entry_chain.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

std::deque<ReplicatedEntry>::const_iterator EntryChain::FirstAbove(const EntryId& name) const {
  return std::upper_bound(
      entries_.begin(), entries_.end(), name,
      [](const EntryId& wanted, const ReplicatedEntry& entry) { return wanted < entry.name; });
}

bool EntryChain::Has(const EntryId& name) const {
  if (name == base_) return true;
  const auto above = FirstAbove(name);
  return above != entries_.begin() && std::prev(above)->name == name;
}

EntryId EntryChain::Before(const EntryId& name) const {
  auto above = FirstAbove(name);
  if (above != entries_.begin() && std::prev(above)->name == name) --above;
  return above == entries_.begin() ? base_ : std::prev(above)->name;
}

EntryId EntryChain::NewestUpTo(const EntryId& name) const {
  const auto above = FirstAbove(name);
  const EntryId newest = above == entries_.begin() ? base_ : std::prev(above)->name;
  return newest.epoch == name.epoch && newest <= name ? newest : EntryId();
}

const ReplicatedEntry* EntryChain::After(const EntryId& name) const {
  const auto above = FirstAbove(name);
  return above == entries_.end() ? nullptr : &*above;
}

std::vector<EntryId> EntryChain::EpochEnds(const EntryId& after) const {
  std::vector<EntryId> ends;
  for (auto entry = FirstAbove(after); entry != entries_.end(); ++entry) {
    if (ends.empty() || ends.back().epoch != entry->name.epoch) ends.emplace_back();
    ends.back() = entry->name;
  }
  return ends;
}

std::vector<ReplicatedEntry> EntryChain::EntriesAfter(const EntryId& after,
                                                      std::size_t max_bytes) const {
  std::vector<ReplicatedEntry> result;
  std::size_t bytes = 0;
  for (auto entry = FirstAbove(after); entry != entries_.end(); ++entry) {
    bytes += entry->body.size() + sizeof(ReplicatedEntry);
    if (bytes > max_bytes && !result.empty()) break;
    result.push_back(*entry);
  }
  return result;
}

void EntryChain::Append(ReplicatedEntry entry) {
  EVENTLOG_ASSERT(entry.name > last());
  bytes_ += entry.body.size();
  entries_.push_back(std::move(entry));
}

void EntryChain::TruncateAfter(const EntryId& name) {
  EVENTLOG_ASSERT(Has(name));
  while (!entries_.empty() && entries_.back().name > name) {
    bytes_ -= entries_.back().body.size();
    entries_.pop_back();
  }
}

void EntryChain::ForgetFirst() {
  base_ = entries_.front().name;
  bytes_ -= entries_.front().body.size();
  entries_.pop_front();
}

void EntryChain::Forget(const EntryId& name, std::size_t max_bytes) {
  while (entries_.size() > 1 && entries_.front().name <= name && bytes_ > max_bytes) ForgetFirst();
}

void EntryChain::ForgetAll(const EntryId& name) {
  while (!entries_.empty() && entries_.front().name <= name) ForgetFirst();
}

}  // namespace eventlog::inline v1::internal
