// The writer's view of a chunk of the arena.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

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
  // Stores the added records in the arena's file, so that they survive a process crash. `end` is
  // their end position in the chunk. Returns false if the file cannot take them, usually because
  // the disk is full. The chunk then keeps its earlier records, and accepts no more.
  [[nodiscard]] virtual bool Publish(std::size_t end) = 0;
  // Starts to load the memory that a record at this position will be written to.
  virtual void Prefetch(std::size_t position) const = 0;

 protected:
  ArenaChunk(char* bytes, std::size_t capacity) : bytes_(bytes), capacity_(capacity) {}

  uint64_t chain() const { return chain_; }
  void StartChain(uint64_t header_hash) { chain_ = header_hash; }

 private:
  char* const bytes_;
  const std::size_t capacity_;
  uint64_t chain_ = 0;  // running checksum of the added records
};

}  // namespace eventlog::inline v1::internal
