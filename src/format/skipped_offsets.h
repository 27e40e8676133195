// Finds the offsets that restores have skipped in a managed topic (R17).
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/functional/function_ref.h"

namespace eventlog::inline v1::internal {

inline constexpr uint32_t kLeastRestoreGap = 1 << 30;

// Returns how many offsets in [begin, end) restores have skipped, including the records with
// kRestoredHeader. `batch_end` returns the offset after the batch that contains an offset, or any
// lower number if it cannot be read. Calls it only if the range is long enough to contain a gap.
//
// A gap is one batch, and far longer than any other. Probes at half of its least length therefore
// find it, and a binary search finds its first offset.
inline int64_t CountSkippedOffsets(int64_t begin, int64_t end,
                                   absl::FunctionRef<int64_t(int64_t)> batch_end) {
  constexpr int64_t kStride = kLeastRestoreGap / 2;
  int64_t skipped = 0;
  for (int64_t probe = begin; end - probe > kStride;) {
    const int64_t gap_end = batch_end(probe);
    if (gap_end - probe <= kStride) {
      probe += kStride;
      continue;
    }
    int64_t first = probe;
    for (int64_t low = std::max(begin, probe - kStride); low < first;) {
      const int64_t middle = low + (first - low) / 2;
      if (batch_end(middle) == gap_end) {
        first = middle;
      } else {
        low = middle + 1;
      }
    }
    skipped += std::min(gap_end, end) - first;
    probe = gap_end;
  }
  return skipped;
}

}  // namespace eventlog::inline v1::internal
