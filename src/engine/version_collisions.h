// Keeps the versions of a key unique if it has records in several partitions (see KeySearch).
//
// A version is an offset. A key that has moved can therefore reach an offset in its new partition
// that it already has in a former one. A writer that has read the older record would then expect
// the same version as one that has read the newest. Conditional appends avoid such an offset by
// first filling it with a transaction marker, which readers skip.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/key_search.h"
#include "eventlog/record.h"
#include "partition/append_condition.h"

namespace eventlog::inline v1::internal {

// Prepares the append of `records` to the home partition of the searched key. Returns true if it
// has appended markers; the caller must then check all of its preconditions again. Otherwise it may
// add a condition that fails the append if concurrent appends could move the record to a colliding
// offset.
//
// Does nothing in a replicated log, which cannot store markers, or if more than 1,000 consecutive
// offsets collide. May block on disk I/O. Fails like KeySearch and Partition::AppendEncoded.
absl::StatusOr<bool> SkipCollidingOffsets(const TopicState& topic, const KeySearch& search,
                                          absl::Span<const ProducerRecord> records,
                                          std::vector<AppendCondition>* conditions);

}  // namespace eventlog::inline v1::internal
