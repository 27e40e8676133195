// Leader epoch numbering. It lets a reader distinguish the diverging histories that result from
// restoring backups of a log (rule R17).
//
// Epochs are divided into blocks of 2^20. A new log counts up from 1. A backup is given the first
// epoch of a later block, which the original log never reaches. The first open of a restored backup
// picks a random epoch in that block, and later opens count up from there. So every restored copy
// uses its own epochs, without any coordination between the copies.
#pragma once

#include <cstdint>

#include "eventlog/random.h"

namespace eventlog::inline v1::internal {

inline constexpr int32_t kEpochsPerBlock = 1 << 20;

// Returns the first multiple of kEpochsPerBlock that is more than one block above `number`, or
// `number` itself if that would overflow. Used to choose a backup's leader epoch and its next topic
// id.
int32_t NextBackupBlock(int32_t number);

// Whether a checkpoint with this epoch belongs to a backup that was never opened for writing.
inline bool IsBackupEpoch(int32_t epoch) { return epoch > 0 && epoch % kEpochsPerBlock == 0; }
// Whether this epoch was assigned by a log that was restored from a backup.
inline bool IsRestoredEpoch(int32_t epoch) {
  return epoch >= NextBackupBlock(0) && !IsBackupEpoch(epoch);
}
inline int32_t EpochBlockStart(int32_t epoch) { return epoch - epoch % kEpochsPerBlock; }

// Returns the leader epoch to use when opening a log whose checkpoint has the epoch `epoch`.
int32_t NextLeaderEpoch(int32_t epoch, Random* random);

// The values of a log that IsFromOtherRestore compares a reader's leader epoch with.
struct EpochHistory {
  int32_t current_epoch = 0;
  int32_t record_epoch = 0;  // epoch of the record before the reader's position
  uint64_t generation = 0;   // upper bound on the number of opens; each adds 1 to the epoch
};
// Returns true if `epoch`, which a reader saved with its offset, must have come from a different
// restored copy of this log.
bool IsFromOtherRestore(int32_t epoch, const EpochHistory& history);

}  // namespace eventlog::inline v1::internal
