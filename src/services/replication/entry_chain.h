// The replicated entries that one replica holds in memory, in order. The oldest ones are discarded
// after they have been applied to the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "replication/entry.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class EntryChain {
 public:
  // `base` is the ID of the newest entry that has been discarded. The default value means that no
  // entry has been discarded.
  explicit EntryChain(const EntryId& base = {}) : base_(base) {}

  const EntryId& base() const { return base_; }
  // Returns the ID of the newest entry, or base() if the chain is empty.
  EntryId last() const { return entries_.empty() ? base_ : entries_.back().name; }
  std::size_t bytes() const { return bytes_; }  // total size of the entry bodies
  // Returns whether the chain contains the entry. Always true for base().
  bool Has(const EntryId& name) const;
  // Returns the ID of the newest entry before the ID `name`, or base() if there is none.
  EntryId Before(const EntryId& name) const;
  // Returns the greatest entry ID that is at most `name` and in the same epoch, or EntryId() if
  // there is none.
  EntryId NewestUpTo(const EntryId& name) const;
  // Returns the first entry with an ID greater than `name`, or null.
  const ReplicatedEntry* After(const EntryId& name) const;
  // Returns the ID of the last entry of each epoch, oldest first. Only entries with an ID greater
  // than `after` are considered.
  std::vector<EntryId> EpochEnds(const EntryId& after) const;
  // Returns the entries with an ID greater than `after`, oldest first, up to a total size of
  // `max_bytes`. The first entry is returned even if it alone exceeds that size.
  std::vector<ReplicatedEntry> EntriesAfter(const EntryId& after, std::size_t max_bytes) const;

  // The entry's ID must be greater than last().
  void Append(ReplicatedEntry entry);
  // Removes all entries after the one with the ID `name`, which must be in the chain.
  void TruncateAfter(const EntryId& name);
  // Discards the oldest entries until the chain holds at most `max_bytes`. Never discards an entry
  // with an ID greater than `name`, or the last entry.
  void Forget(const EntryId& name, std::size_t max_bytes);
  // Discards all entries up to the ID `name`, even the last one.
  void ForgetAll(const EntryId& name);

 private:
  void ForgetFirst();
  std::deque<ReplicatedEntry>::const_iterator FirstAbove(const EntryId& name) const;

  EntryId base_;
  std::deque<ReplicatedEntry> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
