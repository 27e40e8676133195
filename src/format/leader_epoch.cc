#include "format/leader_epoch.h"

#include <cstdlib>
#include <limits>

#include "base/bytes.h"

namespace eventlog::inline v1::internal {

int32_t NextBackupBlock(int32_t number) {
  const int32_t block = number / kEpochsPerBlock + 2;
  return block > std::numeric_limits<int32_t>::max() / kEpochsPerBlock ? number
                                                                       : block * kEpochsPerBlock;
}

int32_t NextLeaderEpoch(int32_t epoch, Random* random) {
  if (!IsBackupEpoch(epoch)) return epoch + (IsBackupEpoch(epoch + 1) ? 2 : 1);
  char bytes[sizeof(uint32_t)];
  random->Fill(absl::MakeSpan(bytes));
  // Pick an epoch in the lower half of the block, so that later opens can count up without leaving
  // it.
  return epoch + 1 + static_cast<int32_t>(LoadLe<uint32_t>(bytes) % (kEpochsPerBlock / 2));
}

bool IsFromOtherRestore(int32_t epoch, const EpochHistory& history) {
  if (!IsRestoredEpoch(epoch)) return false;
  if (epoch > history.current_epoch) return true;
  for (const int32_t own : {history.record_epoch, history.current_epoch}) {
    if (EpochBlockStart(own) != EpochBlockStart(epoch) || IsBackupEpoch(own)) continue;
    return static_cast<uint64_t>(std::abs(own - epoch)) > history.generation;
  }
  return false;
}

}  // namespace eventlog::inline v1::internal
