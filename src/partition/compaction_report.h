// The result of a partition's last compaction.
#pragma once

#include <cstdint>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

struct CompactionReport {
  int64_t bytes_before = 0;  // size of the segments that were rewritten
  int64_t bytes_after = 0;   // size of their replacements
  int64_t records_removed = 0;
  int64_t ended_ms = 0;   // when it ended, in log time; 0 if none has run since the log was opened
  int64_t clean_end = 0;  // the records below this offset have distinct keys
  // End offset of the newest segment that compaction found corrupt. Compaction skips the segments
  // below this offset.
  int64_t damaged_end = 0;
  absl::Status error;  // why the compaction stopped early
};

}  // namespace eventlog::inline v1::internal
