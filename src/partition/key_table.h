// In-memory index of the keys of a partition's newest records, for lookups and `expected_version`.
// Older records are in rolled segments, which have key indexes (segment/key_index.h).
//
// A key is identified by a 64-bit hash. Hashes may collide, so callers must compare the record's
// key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/span.h"

namespace eventlog::inline v1::internal {

// Guarded by the partition's lock.
class KeyTable {
 public:
  // Creates an empty table that covers the offsets from `begin` on.
  explicit KeyTable(int64_t begin) : begin_(begin) {}

  int64_t begin() const { return begin_; }
  // Adds a record whose key has this hash. A record may be added under several hashes, but offsets
  // must not decrease. `position` is the record's byte position in its tail batch, or 0 if it is
  // the first record or the position is unknown.
  void Add(uint64_t hash, int64_t offset, std::size_t position);
  // Adds the records of a table that begins where this one ends.
  void AddAll(const KeyTable& newer);
  // Removes the records from `end` on.
  void TruncateTo(int64_t end);
  // Removes the records below `begin`.
  void ForgetBelow(int64_t begin);
  struct Found {
    int64_t offset = -1;  // -1 if not found
    std::size_t position = 0;
  };
  // Returns the newest record below `before` whose key has this hash.
  Found FindBelow(uint64_t hash, int64_t before) const;
  // Returns whether a record at or after `from` has `hash` and all of `others`.
  bool HasRecordFrom(int64_t from, uint64_t hash, absl::Span<const uint64_t> others) const;
  // Appends to *offsets the offsets in [from, before) whose keys have this hash, newest first, up
  // to `max_records` of them. Returns whether more remain. To continue, call again with `before`
  // set to the last offset found; newer entries are then not scanned again.
  bool FindAll(uint64_t hash, int64_t from, int64_t before, std::size_t max_records,
               std::vector<int64_t>* offsets) const;

 private:
  struct Entry {
    uint64_t hash = 0;
    int64_t offset = 0;
    uint32_t back = 0;  // distance to the previous entry with the same hash, or 0
    uint32_t position = 0;
  };
  // Entries per chunk. Chunks are large so that the list of chunks fits in the CPU cache, unlike
  // the block list of a std::deque. This halves the cache misses when following a key's entries.
  static constexpr std::size_t kChunkEntries = 1024;

  // Whether the entry with this number is still in the table. Entries are numbered consecutively,
  // starting with the first one ever added.
  bool IsHeld(int64_t number) const { return number >= first_number_ && number < next_number_; }
  const Entry& At(int64_t number) const {
    const auto index = static_cast<std::size_t>(number - chunks_base_);
    return chunks_[index / kChunkEntries][index % kChunkEntries];
  }
  // Returns the number of the first entry whose offset is at least `offset`, or next_number_ if
  // there is none.
  int64_t FirstFrom(int64_t offset) const;
  // Returns the number of the entry with this offset and hash, or -1.
  int64_t EntryOf(int64_t offset, uint64_t hash) const;
  // Returns the number of the previous entry with the same hash, or -1.
  int64_t Previous(int64_t number) const {
    return At(number).back == 0 ? -1 : number - At(number).back;
  }
  // Returns the number of the entry that a slot of newest_ refers to, or -1.
  int64_t NumberIn(uint32_t slot) const { return slot < kFirstSlot ? -1 : slot_base_ + slot; }
  uint32_t SlotFor(int64_t number) const {
    return IsHeld(number) ? static_cast<uint32_t>(number - slot_base_) : kGone;
  }
  // Returns the number of the newest entry with this hash. If there is none, returns a number for
  // which IsHeld is false.
  int64_t Newest(uint64_t hash) const {
    return newest_.empty() ? -1 : NumberIn(newest_[SlotIndexOf(hash)]);
  }
  // Returns the index in newest_ of the slot for this hash, or of a free slot.
  std::size_t SlotIndexOf(uint64_t hash) const;
  void Rehash();

  int64_t begin_;
  int64_t first_number_ = 0;
  int64_t next_number_ = 0;
  std::vector<std::vector<Entry>> chunks_;  // all but the last are full, and none is empty
  int64_t chunks_base_ = 0;                 // the number of the first entry of the first chunk
  // Open-addressing hash table from a key hash to its newest entry. A slot holds either kFree, or
  // the entry's number minus slot_base_. The slot of a removed entry stays occupied until the next
  // Rehash.
  static constexpr uint32_t kFree = 0;
  static constexpr uint32_t kGone = 1;
  static constexpr uint32_t kFirstSlot = 2;
  std::vector<uint32_t> newest_;
  int64_t slot_base_ = 0;
  std::size_t used_slots_ = 0;  // slots that are not kFree
};

}  // namespace eventlog::inline v1::internal
