// Input: see TakeIndex. A lookup must return a record at or after the requested time.
#include "system/fuzz/index.h"

namespace eventlog::test {

FUZZ_TARGET(time_index) {
  const std::string index = TakeIndex(input, internal::kTimeIndexFormat);
  if (index.empty()) return Outcome::kRejected;
  const auto segment = SegmentWith("", index);
  EVENTLOG_ASSERT(segment->MaxTimestamp().ok());
  for (int64_t timestamp_ms = 0; timestamp_ms < kIndexedRecords; timestamp_ms += 7) {
    const auto found = segment->FindTimestamp(timestamp_ms, 0);
    EVENTLOG_ASSERT(found.ok());
    if (!found->has_value()) continue;
    // offsets equal timestamps
    EVENTLOG_ASSERT(**found >= timestamp_ms && **found < kIndexedRecords);
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
