// One file of the arena (format/arena_chunk.h). Records are encoded in a private copy of its units,
// and then stored in a mapping of the file. The process never reads that mapping, so a page that
// the kernel has dropped after a failed writeback cannot reach a reader or a segment.
//
// Where files can share blocks, a store may need disk space, and a full disk would raise SIGBUS.
// There the kernel makes the stores, with one system call for each append.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/arena_chunk.h"
#include "io/staging_memory.h"

namespace eventlog::inline v1::internal {

// A chunk is identified by its first unit. Threads may use different units concurrently.
class ArenaFile {
 public:
  // Allocates disk space for the whole file, even if it already existed, and maps it.
  // Unimplemented: it cannot be mapped. For `accept_sigbus`, see LogTuning.
  static absl::StatusOr<std::unique_ptr<ArenaFile>> Map(std::unique_ptr<File> file,
                                                        bool accept_sigbus);

  // Returns the private memory of a chunk.
  char* CopyOf(std::size_t unit) const { return copy_ + unit * kCopyStride; }
  // Unpublishes a chunk, and then stores the header that is at the start of its private memory.
  // This and Publish return false if the kernel cannot make the stores.
  [[nodiscard]] bool StoreHeader(std::size_t unit) const;
  // Stores the bytes [begin, end) of a chunk, and then its field `published`. May overwrite the
  // private memory after `end`.
  [[nodiscard]] bool Publish(std::size_t unit, std::size_t begin, std::size_t end,
                             uint64_t published) const {
    if (staging_ != nullptr) return PublishByKernel(unit, begin, end, published);
    char* const records = RecordsOf(unit);
    const char* const copy = CopyOf(unit);
    PrefetchAfter(records + end);
    PrefetchAfter(copy + end);
    std::memcpy(records + begin, copy + begin, end - begin);
    PublishedOf(unit).store(published, std::memory_order_release);
    return true;
  }
  // See ArenaChunk.
  void Prefetch(std::size_t unit, std::size_t position) const {
    for (const char* const record : {CopyOf(unit) + position, RecordsOf(unit) + position}) {
      __builtin_prefetch(record, /*rw=*/1);
      PrefetchAfter(record);
    }
    __builtin_prefetch(SlotOf(unit), /*rw=*/1);
  }

  // Unpublishes the chunk that starts at `unit`, if any, and then zeroes that unit. Returns whether
  // it had any nonzero byte.
  absl::StatusOr<bool> Erase(std::size_t unit) const;
  absl::Status Sync() const { return file_->SyncData(); }

 private:
  // A full chunk is followed by room for its field `published`.
  static constexpr std::size_t kCopyStride = kArenaUnitBytes + kArenaSlotBytes;

  explicit ArenaFile(std::unique_ptr<File> file) : file_(std::move(file)) {}
  absl::Status MapAndAllocateCopy(bool accept_sigbus);
  bool PublishByKernel(std::size_t unit, std::size_t begin, std::size_t end,
                       uint64_t published) const;
  // With many partitions, the CPU cannot predict where the next record goes.
  static void PrefetchAfter(const char* end) {
    __builtin_prefetch(end + 64, /*rw=*/1);
    __builtin_prefetch(end + 128, /*rw=*/1);
  }
  char* SlotOf(std::size_t unit) const { return mapping_ + unit * kArenaSlotBytes; }
  char* RecordsOf(std::size_t unit) const {
    return mapping_ + kArenaTableBytes + unit * kArenaUnitBytes;
  }
  std::atomic<uint64_t>& PublishedOf(std::size_t unit) const {
    static_assert(std::atomic<uint64_t>::is_always_lock_free, "a crash must not tear the word");
    return *reinterpret_cast<std::atomic<uint64_t>*>(SlotOf(unit) + kPublishedAt);
  }

  const std::unique_ptr<File> file_;
  char* mapping_ = nullptr;
  std::shared_ptr<char> unsafe_mapping_;  // null if file_ owns mapping_
  char* copy_ = nullptr;                  // in one of the next two
  std::unique_ptr<char[]> heap_;
  std::unique_ptr<StagingMemory> staging_;  // null unless the kernel makes the stores
};

}  // namespace eventlog::inline v1::internal
