// Shared memory in which the owner of a shared log announces each change before it writes the
// change to the log's files. A guest compares the table with what it has already read, and so needs
// no system call to learn that nothing has changed.
//
// The table proves nothing once its owner has stopped, because the next owner has another table.
// The owner's thread ID is therefore stored in a word that the kernel clears when that thread
// exits, which happens before the lock on the log's directory is released.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

namespace eventlog::inline v1::internal {

// Thread-safe. The initial state is all zeros. The layout is part of the multi-process protocol.
class ChangeTable {
 public:
  class EndAnnouncer;

  // Announces that the catalog or the checkpoint may change while this object exists. `table` may
  // be null.
  class MetadataChange {
   public:
    explicit MetadataChange(ChangeTable* table) : table_(table) {
      if (table_ != nullptr) table_->changes_begun_.fetch_add(1);
    }
    ~MetadataChange() {
      if (table_ != nullptr) table_->changes_ended_.fetch_add(1);
    }
    MetadataChange(const MetadataChange&) = delete;
    MetadataChange& operator=(const MetadataChange&) = delete;

   private:
    ChangeTable* const table_;
  };

  // The memory for a LivenessMark.
  std::atomic<uint32_t>* owner_thread() { return &owner_thread_; }
  std::array<uint64_t, 4>* robust_list() { return &robust_list_; }

  // --- For guests. These return nullopt if the table cannot tell, so that the files must be read.
  // Returns a number that changes whenever the catalog or the checkpoint does.
  std::optional<uint64_t> MetadataVersion() const;
  // Returns an offset that is above all records that the files have for the partition.
  std::optional<int64_t> EndOf(int32_t topic_id, int32_t partition) const;

 private:
  struct Slot {
    std::atomic<uint64_t> key;
    std::atomic<int64_t> end;
  };
  // An open-addressing hash table. A partition that finds no slot has none.
  static constexpr int kSlotBits = 17;
  static constexpr std::size_t kMaxProbes = 32;

  bool has_owner() const;
  static std::size_t IndexOf(uint64_t key, std::size_t probe);

  alignas(64) std::atomic<uint32_t> owner_thread_;
  std::atomic<uint64_t> changes_begun_;
  std::atomic<uint64_t> changes_ended_;
  std::array<uint64_t, 4> robust_list_;  // only the owner's kernel reads it
  alignas(64) std::array<Slot, std::size_t{1} << kSlotBits> slots_;
};

// Announces the log end offset of one partition. Not thread-safe.
class ChangeTable::EndAnnouncer {
 public:
  // Moves to a slot of `table`, which may be null.
  void Start(std::shared_ptr<ChangeTable> table, int32_t topic_id, int32_t partition, int64_t end);
  // Frees the slot. The destructor does not, because it may run in a forked child.
  void Stop();
  // Call it before any record below `end` can be read from the files.
  void Announce(int64_t end) {
    if (slot_ != nullptr) [[unlikely]]
      slot_->end.store(end, std::memory_order_release);
  }

 private:
  Slot* slot_ = nullptr;
  std::shared_ptr<ChangeTable> table_;  // keeps slot_ mapped
};

}  // namespace eventlog::inline v1::internal
