// Writes records into a chunk of the arena, in the order that lets them survive a process crash.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "base/uuid.h"
#include "format/arena_chunk.h"

namespace eventlog::inline v1::internal {

// A block of arena memory that holds one batch. It has a single writer, and readers may access only
// its published bytes. Destroying it returns the memory to the Arena, which must still exist.
class ArenaChunk {
 public:
  virtual ~ArenaChunk() = default;
  ArenaChunk(const ArenaChunk&) = delete;
  ArenaChunk& operator=(const ArenaChunk&) = delete;

  char* bytes() const { return bytes_; }
  std::size_t capacity() const { return capacity_; }
  // Writes the chunk header. Call it once, before adding records. The caller must set the header's
  // topic ID, partition, base offset, base timestamp and leader epoch.
  virtual void Begin(ArenaChunkHeader header) = 0;
  // Adds a record to the chunk's checksum. The caller must already have encoded the record in the
  // chunk, directly after the previous one.
  void Add(std::string_view record) { chain_ = ChainRecord(chain_, record); }
  // Stores the length and checksum of the added records in the chunk's header, so that they survive
  // a process crash. `end` is their end position in the chunk.
  void Publish(std::size_t end) {
    EVENTLOG_ASSERT(end <= capacity_);
    published_word()->store(PublishedWord(end, chain_), std::memory_order_release);
  }

 protected:
  // `file` is the mapping of an arena file.
  ArenaChunk(char* file, std::size_t slot, std::size_t units)
      : capacity_(units * kArenaUnitBytes),
        slot_bytes_(file + slot * kArenaSlotBytes),
        bytes_(file + kArenaTableBytes + slot * kArenaUnitBytes) {}
  void StoreHeader(const ArenaChunkHeader& header, const Uuid& log_id) {
    published_word()->store(0, std::memory_order_relaxed);
    // The chunk must be unpublished before its header changes, because the process may crash
    // between any two stores. The file receives stores in program order, so only compiler
    // reordering must be prevented.
    std::atomic_signal_fence(std::memory_order_seq_cst);
    chain_ = StoreArenaChunkHeader(slot_bytes_, header, log_id);
  }

 private:
  std::atomic<uint64_t>* published_word() const {
    static_assert(std::atomic<uint64_t>::is_always_lock_free, "a crash must not tear the word");
    return reinterpret_cast<std::atomic<uint64_t>*>(slot_bytes_ + kPublishedAt);
  }

  const std::size_t capacity_;
  char* const slot_bytes_;
  char* const bytes_;
  uint64_t chain_ = 0;  // running checksum of the added records
};

}  // namespace eventlog::inline v1::internal
