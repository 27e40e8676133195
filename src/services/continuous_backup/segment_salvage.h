// Makes a restored segment valid although some of its bytes could not be downloaded.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/segment_header.h"

namespace eventlog::inline v1::internal {

struct LostRange {
  int64_t begin = 0;
  int64_t end = 0;
};

// Returns empty batches for the offsets. DataLoss: the range is implausibly large.
absl::StatusOr<std::string> EncodeFiller(const LostRange& range, const PartitionIdentity& identity);

// Rewrites the segment with `header`, its valid batches, and filler for the other offsets up to
// `end_offset`. Adds those offsets to `lost`, and returns the new size. The file must not be open.
absl::StatusOr<int64_t> SalvageSegment(FileSystem* file_system, const std::string& path,
                                       const SegmentHeader& header, int64_t end_offset,
                                       std::vector<LostRange>* lost);

}  // namespace eventlog::inline v1::internal
