// Input: see TakeIndex. A wrong index with a valid checksum may slow reads, but must not change
// their results.
#include <vector>

#include "system/fuzz/index.h"

namespace eventlog::test {

FUZZ_TARGET(offset_index) {
  const std::string index = TakeIndex(input, internal::kOffsetIndexFormat);
  if (index.empty()) return Outcome::kRejected;
  const auto segment = SegmentWith(index, "");
  for (int64_t offset = 0; offset < kIndexedRecords; offset += 7) {
    std::vector<internal::StoredBatch> read;
    EVENTLOG_ASSERT(segment->Read(offset, -1, 1, &read).ok() && read.size() == 1);
    EVENTLOG_ASSERT(read[0].header.base_offset <= offset && offset <= read[0].header.last_offset());
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
