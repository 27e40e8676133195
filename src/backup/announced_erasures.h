// Distinguishes the erased records of a managed topic from lost ones. See kErasedHeaderPrefix.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "backup/fingerprints.h"

namespace eventlog::inline v1::internal {

// Reads the partition from its end, only as far as necessary. Not thread-safe.
class AnnouncedErasures {
 public:
  // `file_system` and `partition` must outlive this object.
  AnnouncedErasures(FileSystem* file_system, const PartitionCut& partition,
                    std::vector<SegmentName> segments);

  // Whether the partition announces the erasure of the record that `records` has at `offset`.
  // Returns FileSystem errors.
  absl::StatusOr<bool> Includes(const Fingerprints& records, int64_t offset);

 private:
  void Add(const Fingerprints& records);

  FileSystem* const file_system_;
  const PartitionCut& partition_;
  std::vector<SegmentName> unread_;
  std::unordered_map<uint64_t, int64_t> erased_below_;  // by the hash of the term
};

}  // namespace eventlog::inline v1::internal
