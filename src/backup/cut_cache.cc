#include "backup/cut_cache.h"

namespace eventlog::inline v1::internal {

std::map<PartitionKey, PartitionCheckpoint>& CutCache::ScannedUnder(const Checkpoint& checkpoint) {
  if (opening_ != LogOpening::Of(checkpoint) || sequence_ != checkpoint.sequence) scanned_.clear();
  opening_ = LogOpening::Of(checkpoint);
  sequence_ = checkpoint.sequence;
  return scanned_;
}

}  // namespace eventlog::inline v1::internal
