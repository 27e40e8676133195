// Tells a guest of a shared log what its request has appended, also when the owner is killed before
// it can answer. The receipt lies in memory of the guest, which the owner has mapped:
//
//      state  u32
//      count  u32
//      parts  so many of ReceiptPart
//
// A partition notes the offsets there before the records exist, and strikes them out before others
// can get them. So a record of that offset and leader epoch is the guest's, and the next owner, who
// begins another epoch, can tell whether it is there.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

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

// The memory, which one request after another uses. Neither process trusts what the other writes.
class ReceiptPage {
 public:
  // The size of one for so many parts.
  static constexpr std::size_t BytesFor(std::size_t parts) {
    return 2 * sizeof(uint32_t) + parts * sizeof(ReceiptPart);
  }
  // `memory` has at least BytesFor(1).
  explicit ReceiptPage(std::shared_ptr<SharedMemory> memory) : memory_(std::move(memory)) {}

  std::size_t room() const { return (memory_->bytes().size() - BytesFor(0)) / sizeof(ReceiptPart); }

  // --- for the guest
  // Call it before a request is sent.
  void Prepare();
  // True: the owner has not begun the request, and never will.
  bool Withdraw() { return Leave(kWithdrawn); }
  // Call it when the owner has answered, or cannot do anything any more.
  std::vector<ReceiptPart> Read() const;

  // --- for the owner
  // Call it before anything is done for a request. False: the guest has withdrawn it.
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
};

// One request, in the owner. Thread-safe.
class Receipt : public std::enable_shared_from_this<Receipt> {
 public:
  // The page must have room for all parts of the request.
  explicit Receipt(ReceiptPage page) : page_(std::move(page)) {}

  void Note(const ReceiptPart& part);
  // The records of this partition from `keep_end` on are refused.
  void Strike(int32_t topic_id, int32_t partition, int64_t keep_end);

 private:
  const ReceiptPage page_;
  Mutex mutex_;
  std::vector<ReceiptPart> parts_ ABSL_GUARDED_BY(mutex_);  // as the page should have them
};

}  // namespace eventlog::inline v1::internal
