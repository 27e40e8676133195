// Decides how large the journal may grow before a checkpoint frees it. The target is small while
// few records are written, and grows while checkpoints would otherwise be frequent.
//
// The target starts at 4 MiB. It is raised, up to journal_bytes, if the previous checkpoint ended
// less than 5 s ago, or less than ten times its duration ago. Once the journal has stayed below
// half of the target for at least 30 s, the next checkpoint shrinks it to 4 MiB. Close shrinks it
// to 1 MiB.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "journal/journal_files.h"

namespace eventlog::inline v1::internal {

// One thread at a time may call the methods, except for IsReached. Times are monotonic.
class JournalTarget {
 public:
  JournalTarget(int64_t max_bytes, absl::Duration now)
      : least_bytes_(std::min(max_bytes, kSmallJournalBytes)),
        bytes_(least_bytes_),
        checkpointed_(now),
        reached_(now) {}

  // A checkpoint begins at half of the target, so that appends can continue during it.
  bool IsReached(int64_t live_bytes) const {
    return live_bytes > bytes_.load(std::memory_order_relaxed) / 2;
  }
  // Call it when the target is reached. Raises the target, up to `limit_bytes`, if the last
  // checkpoint is recent. Returns whether a checkpoint is needed nevertheless.
  bool NeedsCheckpoint(int64_t live_bytes, int64_t limit_bytes, absl::Duration now) {
    reached_ = now;
    const int64_t wanted = now - checkpointed_ < min_gap_ ? 4 * live_bytes : bytes_.load();
    bytes_.store(std::max(least_bytes_, std::min(wanted, limit_bytes)));
    return IsReached(live_bytes);
  }
  // Lowers the target to its minimum and returns true, if it has not been reached for some time.
  bool LowerIfIdle(absl::Duration now) {
    if (now - reached_ < kIdle + min_gap_) return false;
    bytes_.store(least_bytes_);
    return true;
  }
  void NoteCheckpoint(absl::Duration begun, absl::Duration ended) {
    checkpointed_ = ended;
    min_gap_ = std::max(kMinGap, 10 * (ended - begun));  // slow with thousands of partitions
  }

 private:
  static constexpr absl::Duration kMinGap = absl::Seconds(5);
  static constexpr absl::Duration kIdle = absl::Seconds(25);

  const int64_t least_bytes_;
  std::atomic<int64_t> bytes_;
  absl::Duration min_gap_ = kMinGap;  // between checkpoints that free the journal
  absl::Duration checkpointed_;
  absl::Duration reached_;
};

}  // namespace eventlog::inline v1::internal
