// Publishes the sequence number of the last fsynced journal group in memory that other processes
// have mapped. The number is updated before any record of that group is acknowledged. Processes
// that read the log's files thus know which records are durable, without calling fsync themselves.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

namespace eventlog::inline v1::internal {

// The initial state is all zeros. One thread at a time writes it; any thread may read it.
class SyncProof {
 public:
  void Begin(uint64_t generation) {
    synced_upto_.store(0);
    generation_.store(generation);
  }
  void Set(uint64_t synced_upto) { synced_upto_.store(synced_upto); }

  uint64_t generation() const { return generation_.load(); }
  // Returns the sequence number of the last fsynced journal group, or nullopt if the writer is in
  // another generation.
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
