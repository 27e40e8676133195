// Searches a partition for a key, as a sink receives it. The key index cannot do that, because it
// is optional, and a transform may change keys.
#pragma once

#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Whether `transform`, if set, turns a record of `partition` at `offset` or later into one with the
// topic, partition and key of `wanted`. Fails like TaskContext::has_key_since.
absl::StatusOr<bool> HasKeySince(Log& log, const TopicPartition& partition, int64_t offset,
                                 const std::function<bool(Record&)>& transform,
                                 const Record& wanted);

}  // namespace eventlog::inline v1::internal
