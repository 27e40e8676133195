// The partitions that a consumer's next poll must check. A consumer of many partitions deactivates
// those without records, and each reactivates itself when it changes. The cost of a poll then
// depends only on the active ones.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "partition/partition.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

// Partitions are identified by their index. Only the consumer's thread may call the methods.
class ActivePartitions {
 public:
  // `on_activation` is notified when a partition reactivates itself, and must outlive this object.
  explicit ActivePartitions(WaitSet* on_activation) : on_activation_(on_activation) {}
  ~ActivePartitions() { Reset(0); }
  ActivePartitions(const ActivePartitions&) = delete;
  ActivePartitions& operator=(const ActivePartitions&) = delete;

  // Starts again with `count` partitions, all of them active.
  void Reset(std::size_t count);
  void ActivateAll();
  // Like WaitRegistration::Abandon.
  void Abandon();
  // If false, all partitions stay active, because checking a few is cheaper than watching them.
  bool is_wide() const { return count_ > kFewPartitions; }

  // Returns the first active index at or after `index`, or the number of partitions.
  std::size_t From(std::size_t index) const { return is_wide() ? FindBit(index) : index; }
  bool any() const { return From(0) < count_; }
  // These require is_wide(). After Deactivate, check the partition once more, and activate it if it
  // has changed. A null `partition` is not watched.
  void Deactivate(std::size_t index, Partition* partition);
  void Activate(std::size_t index) { words_[index / kWordBits].fetch_or(BitOf(index)); }

 private:
  static constexpr std::size_t kFewPartitions = 16;
  static constexpr std::size_t kWordBits = 64;

  struct Watcher final : Waiter {
    bool OnNotify(Wakeups* wakeups) override;

    ActivePartitions* owner = nullptr;
    std::shared_ptr<Partition> partition;  // null until it is first watched
    std::atomic<bool> is_registered{false};
  };

  static uint64_t BitOf(std::size_t index) { return uint64_t{1} << index % kWordBits; }
  std::size_t FindBit(std::size_t index) const;

  WaitSet* const on_activation_;
  std::size_t count_ = 0;
  // Both are empty unless is_wide().
  std::vector<std::atomic<uint64_t>> words_;  // one bit for each partition
  std::vector<Watcher> watchers_;
};

}  // namespace eventlog::inline v1::internal
