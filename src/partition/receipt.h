// Lets a guest of a shared log determine what its request appended, even if the owner is killed
// before it responds. The receipt is in the guest's memory, which the owner has mapped:
//
//      state  u32
//      count  u32
//      parts  ReceiptPart[count]
//
// The owner writes the assigned offsets to the receipt before it stores the records. If it rolls
// the records back, it removes the offsets from the receipt before reusing them. So a record whose
// offset and leader epoch match the receipt came from this request. The next owner uses a new
// epoch, and can therefore determine whether the record was stored.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/mutex.h"
#include "io/shared_memory.h"

namespace eventlog::inline v1::internal {

// The records of one request in one partition.
struct ReceiptPart {
  int64_t first_offset = 0;
  int32_t records = 0;
  int32_t leader_epoch = 0;
  int32_t topic_id = 0;
  int32_t partition = 0;
};

// The shared memory that holds a receipt. It is reused for consecutive requests. Neither process
// trusts what the other writes.
class ReceiptPage {
 public:
  // Returns the size of a page with room for `parts` parts.
  static constexpr std::size_t BytesFor(std::size_t parts) {
    return 2 * sizeof(uint32_t) + parts * sizeof(ReceiptPart);
  }
  // Uses `memory` except for its last `reserved_bytes`, which must leave at least BytesFor(1).
  explicit ReceiptPage(std::shared_ptr<SharedMemory> memory, std::size_t reserved_bytes = 0)
      : memory_(std::move(memory)),
        room_((memory_->bytes().size() - reserved_bytes - BytesFor(0)) / sizeof(ReceiptPart)) {}

  std::size_t room() const { return room_; }

  // --- for the guest
  // Call this before sending a request.
  void Prepare();
  bool has_begun() const { return state().load() == kBegun; }
  // Cancels the request. Returns true if the owner has not started it, in which case the owner
  // never will.
  bool Withdraw() { return Leave(kWithdrawn); }
  // Returns the offsets that the owner has assigned to the request. Call it after the owner has
  // responded, or can no longer act on the request.
  std::vector<ReceiptPart> Read() const;

  // --- for the owner
  // Call this before processing a request. Returns false if the guest has withdrawn it.
  bool Begin() { return Leave(kBegun); }

 private:
  friend class Receipt;
  enum State : uint32_t { kAsked, kBegun, kWithdrawn };

  bool Leave(State next);
  std::atomic_ref<uint32_t> word(std::size_t index) const {
    return std::atomic_ref(reinterpret_cast<uint32_t*>(memory_->bytes().data())[index]);
  }
  std::atomic_ref<uint32_t> state() const { return word(0); }
  std::atomic_ref<uint32_t> count() const { return word(1); }
  ReceiptPart* part(std::size_t index) const {
    return reinterpret_cast<ReceiptPart*>(memory_->bytes().data() + BytesFor(index));
  }

  std::shared_ptr<SharedMemory> memory_;
  std::size_t room_;
};

// The owner's handle to the receipt of one request. Thread-safe.
class Receipt : public std::enable_shared_from_this<Receipt> {
 public:
  // The page must have room for all parts of the request.
  explicit Receipt(ReceiptPage page) : page_(std::move(page)) {}

  void Note(const ReceiptPart& part);
  // Removes the partition's offsets at and above `keep_end` from the receipt, because those records
  // were rolled back.
  void Revoke(int32_t topic_id, int32_t partition, int64_t keep_end);
  // Empties the receipt of a request whose records were all rolled back, before it is retried.
  void Clear();

 private:
  const ReceiptPage page_;
  Mutex mutex_;
  // A private copy of the page's parts, which the guest cannot modify.
  absl::InlinedVector<ReceiptPart, 1> parts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
