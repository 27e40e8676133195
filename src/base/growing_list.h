// A list that grows while other threads read it without a lock.
//
// Entries are stored in chunks of 1, 2, 4, ... entries, which never move. An append increments the
// size only after it has stored the entry. So a reader can access every index below the size that
// it has read. Entries keep their address for the lifetime of the list.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

// Thread-safe, except that only one thread at a time may call Append or Grow. Whether an entry
// itself is thread-safe depends on T.
template <typename T>
class GrowingList {
 public:
  // Visits the entries that existed when the iterator was made.
  class Iterator {
   public:
    Iterator(const GrowingList* list, std::size_t at) : list_(list), at_(at) {}
    const T& operator*() const { return (*list_)[at_]; }
    Iterator& operator++() {
      ++at_;
      return *this;
    }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    const GrowingList* list_;
    std::size_t at_;
  };

  std::size_t size() const { return size_.load(); }
  // Returns the entry at index `number`, which must be below a value that size() has returned to
  // this thread.
  const T& operator[](std::size_t number) const {
    return chunks_[ChunkOf(number)][IndexInChunk(number)];
  }
  T& operator[](std::size_t number) { return chunks_[ChunkOf(number)][IndexInChunk(number)]; }
  const T& front() const { return (*this)[0]; }
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, size()}; }

  void Append(T entry) {
    *Next() = std::move(entry);
    PublishNext();
  }
  // Appends a default-constructed entry.
  void Grow() {
    Next();
    PublishNext();
  }

 private:
  static constexpr std::size_t kChunks = 14;  // for 16,383 entries

  static std::size_t ChunkOf(std::size_t number) {
    // The `| 1` does not change the result. It lets the compiler prove that bit_width is not 0.
    return static_cast<std::size_t>(std::bit_width((number + 1) | 1)) - 1;
  }
  static std::size_t IndexInChunk(std::size_t number) {
    return number + 1 - (std::size_t{1} << ChunkOf(number));
  }

  T* Next() {
    const std::size_t number = size_.load(std::memory_order_relaxed);
    const std::size_t chunk = ChunkOf(number);
    EVENTLOG_ASSERT(chunk < kChunks);
    if (chunks_[chunk] == nullptr) chunks_[chunk] = std::make_unique<T[]>(std::size_t{1} << chunk);
    return &chunks_[chunk][IndexInChunk(number)];
  }
  // Makes the new entry visible to readers. The store is sequentially consistent, so a reader that
  // registers for growth notifications and then reads size() either sees the entry or is notified.
  void PublishNext() { size_.store(size_.load(std::memory_order_relaxed) + 1); }

  std::array<std::unique_ptr<T[]>, kChunks> chunks_;
  std::atomic<std::size_t> size_{0};
};

}  // namespace eventlog::inline v1::internal
