// The retry policy for failed records: backoff and maximum number of deliveries.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

struct ShareRetries {
  int64_t backoff_ms = 1000;
  int32_t delivery_count_limit = 20;

  // Returns the delay before the next delivery: `backoff_ms`, doubled after each further delivery
  // up to one hour, and at least `at_least`. Returns 0 if the record will not be delivered again.
  int64_t WaitMs(int32_t deliveries, absl::Duration at_least = absl::ZeroDuration()) const;
  // Returns the maximum size of a batch that contains a record with this delivery count. There is
  // no limit until the count reaches half of delivery_count_limit. The limit then starts at half of
  // `among`, the size that the batch would otherwise have, and halves with each further delivery.
  // The final attempt is delivered alone, as in Kafka.
  std::size_t MaxBatchSize(int32_t deliveries, std::size_t among) const;
};

}  // namespace eventlog::inline v1::internal
