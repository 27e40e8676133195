// How leader epochs tell the histories of a log apart (rule R17).
//
// Epochs form blocks of 2^20. A new log counts up from 1. A backup has the first epoch of a block
// that its log never reaches. The first open of a restored backup picks a random epoch in that
// block, and later opens count up from there. So every restore starts a history with epochs of its
// own, even if the copies share no state.
#pragma once

#include <cstdint>

#include "eventlog/random.h"

namespace eventlog::inline v1::internal {

inline constexpr int32_t kEpochsPerBlock = 1 << 20;

// The first number of the next block that is at least a whole block above `number`. A backup has
// this leader epoch and this next topic id. `number` itself if there is no such block.
int32_t NextBackupBlock(int32_t number);

// Whether a checkpoint with this epoch belongs to a backup that was never opened for writing.
inline bool IsBackupEpoch(int32_t epoch) { return epoch > 0 && epoch % kEpochsPerBlock == 0; }
// Whether a restored log has issued this epoch.
inline bool IsRestoredEpoch(int32_t epoch) {
  return epoch >= NextBackupBlock(0) && !IsBackupEpoch(epoch);
}
inline int32_t EpochBlockStart(int32_t epoch) { return epoch - epoch % kEpochsPerBlock; }

// The epoch of the open that follows a checkpoint with `epoch`.
int32_t NextLeaderEpoch(int32_t epoch, Random* random);

// What a log knows of its own history.
struct EpochHistory {
  int32_t current_epoch = 0;
  int32_t record_epoch = 0;  // of the record before the reader's position
  uint64_t generation = 0;   // bounds the number of opens, each of which adds 1 to the epoch
};
// Whether a reader's `epoch` was provably issued by another restore of the log.
bool IsFromOtherRestore(int32_t epoch, const EpochHistory& history);

}  // namespace eventlog::inline v1::internal
