// The keys of a partition's newest records, in memory, for lookups and expected versions. Older
// records are in finished segments, which have key indexes (segment/key_index.h).
//
// A key is known by 64 bits of its hash. Two keys may share them, so callers look at the record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace eventlog::inline v1::internal {

// Used under the partition's lock.
class KeyTable {
 public:
  // Knows the keys of the records from `begin` on, of which there are none yet.
  explicit KeyTable(int64_t begin) : begin_(begin) {}

  int64_t begin() const { return begin_; }
  // Adds a record whose key has this hash. Its offset must be higher than all before. `position`:
  // of the record in its batch in the tail; 0: at the beginning, or not known.
  void Add(uint64_t hash, int64_t offset, std::size_t position);
  // Adds the records of a table that begins where this one ends.
  void AddAll(const KeyTable& newer);
  // Removes the records from `end` on.
  void TruncateTo(int64_t end);
  // Removes the records below `begin`.
  void ForgetBelow(int64_t begin);
  struct Found {
    int64_t offset = -1;  // -1: there is none
    std::size_t position = 0;
  };
  // The newest record below `before` whose key has this hash.
  Found FindBelow(uint64_t hash, int64_t before) const;
  // Appends the offsets in [from, before) whose keys have this hash, newest first, but at most
  // `max_records`. Returns whether more remain. A call whose `before` is the last offset that was
  // appended continues there, without visiting the newer records again.
  bool FindAll(uint64_t hash, int64_t from, int64_t before, std::size_t max_records,
               std::vector<int64_t>* offsets) const;

 private:
  struct Entry {
    uint64_t hash = 0;
    int64_t offset = 0;
    uint32_t back = 0;  // so many entries before this one is the next with the same hash; 0: none
    uint32_t position = 0;
  };
  // Large enough that the list of chunks stays in the CPU cache, which that of a std::deque does
  // not. That halves the cache misses of following a key's entries.
  static constexpr std::size_t kChunkEntries = 1024;

  // Entries are numbered from the first that was ever added.
  bool IsHeld(int64_t number) const { return number >= first_number_ && number < next_number_; }
  const Entry& At(int64_t number) const {
    const auto index = static_cast<std::size_t>(number - chunks_base_);
    return chunks_[index / kChunkEntries][index % kChunkEntries];
  }
  // The first entry whose offset is at least `offset`, or next_number_.
  int64_t FirstFrom(int64_t offset) const;
  // The previous entry with the same hash, or -1.
  int64_t Previous(int64_t number) const {
    return At(number).back == 0 ? -1 : number - At(number).back;
  }
  // The entry that a slot of newest_ refers to, or -1.
  int64_t NumberIn(uint32_t slot) const { return slot < kFirstSlot ? -1 : slot_base_ + slot; }
  uint32_t SlotFor(int64_t number) const {
    return IsHeld(number) ? static_cast<uint32_t>(number - slot_base_) : kGone;
  }
  // The newest entry with this hash, or a number that is not held.
  int64_t Newest(uint64_t hash) const {
    return newest_.empty() ? -1 : NumberIn(newest_[PlaceOf(hash)]);
  }
  // The place of the newest entry with this hash in newest_, or a free one.
  std::size_t PlaceOf(uint64_t hash) const;
  void Rehash();

  int64_t begin_;
  int64_t first_number_ = 0;
  int64_t next_number_ = 0;
  std::vector<std::vector<Entry>> chunks_;  // all but the last are full, and none is empty
  int64_t chunks_base_ = 0;                 // the number of the first entry of the first chunk
  // A hash table with open addressing: the number of the newest entry of each hash, minus
  // slot_base_, or kFree. An entry that is no longer held keeps its place until the next Rehash.
  static constexpr uint32_t kFree = 0;
  static constexpr uint32_t kGone = 1;
  static constexpr uint32_t kFirstSlot = 2;
  std::vector<uint32_t> newest_;
  int64_t slot_base_ = 0;
  std::size_t used_places_ = 0;  // those that are not kFree
};

}  // namespace eventlog::inline v1::internal
