#include "group/share_retries.h"

#include <algorithm>
#include <limits>

namespace eventlog::inline v1::internal {

int64_t ShareRetries::WaitMs(int32_t deliveries, absl::Duration at_least) const {
  constexpr int64_t kLongestBackoffMs = 3'600'000;
  constexpr absl::Duration kLongest = absl::Hours(24 * 365 * 100);  // prevents overflow
  if (deliveries >= delivery_count_limit) return 0;                 // it will be dead-lettered
  int64_t wait_ms = backoff_ms;
  for (int32_t i = 1; i < deliveries && wait_ms < kLongestBackoffMs; ++i) wait_ms *= 2;
  return std::max(std::min(wait_ms, kLongestBackoffMs),
                  absl::ToInt64Milliseconds(std::min(at_least, kLongest)));
}

std::size_t ShareRetries::MaxBatchSize(int32_t deliveries, std::size_t among) const {
  const int32_t first = std::max(2, delivery_count_limit / 2 + delivery_count_limit % 2);
  if (deliveries < first) return std::numeric_limits<std::size_t>::max();
  if (deliveries >= delivery_count_limit - 1) return 1;
  const int32_t halvings =
      std::min(deliveries - first + 1, std::numeric_limits<std::size_t>::digits - 1);
  return std::max<std::size_t>(among >> halvings, 1);
}

}  // namespace eventlog::inline v1::internal
