// How far the journal is on the device, in memory that other processes have mapped. It is written
// before any record of that group is acknowledged. So those who read the files need not sync them
// to know what they may show.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

namespace eventlog::inline v1::internal {

// All zeros is its first state. One thread at a time writes it; any may read it.
class SyncProof {
 public:
  void Begin(uint64_t generation) {
    synced_upto_.store(0);
    generation_.store(generation);
  }
  void Set(uint64_t synced_upto) { synced_upto_.store(synced_upto); }

  uint64_t generation() const { return generation_.load(); }
  // The last group that is synced. nullopt: this is about another generation.
  std::optional<uint64_t> SyncedUpto(uint64_t generation) const {
    if (generation_.load() != generation) return std::nullopt;
    const uint64_t synced_upto = synced_upto_.load();
    return generation_.load() == generation ? std::optional(synced_upto) : std::nullopt;
  }

 private:
  std::atomic<uint64_t> generation_;
  std::atomic<uint64_t> synced_upto_;
};

}  // namespace eventlog::inline v1::internal
