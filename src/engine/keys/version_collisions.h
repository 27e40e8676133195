// Keeps the versions of a key unique if it has records in several partitions (see KeySearch).
//
// A version is an offset. A key that has moved can therefore reach an offset in its new partition
// that it already has in a former one. A writer that has read the older record would then expect
// the same version as one that has read the newest. Conditional appends avoid such an offset by
// first filling it with a transaction marker, which readers skip.
//
// Each skipped offset costs one write, plus one fsync with `disk` durability. Offsets are skipped
// even if the append fails with kAmbiguousKey, so that the append that corrects the key receives a
// unique version. A key can still reach the same offset in two partitions through an append without
// expected_version, through a call with an expected_offset, or in a replicated log, which skips no
// offsets.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/keys/key_search.h"
#include "partition/append_condition.h"

namespace eventlog::inline v1::internal {

// Prepares an append in which the last record of the searched key is at index `position` among the
// records for `partition`. Returns true if it has appended markers; the caller must then check all
// of its preconditions again. Otherwise it may add a condition that fails the append if concurrent
// appends could move the record to a colliding offset.
//
// Does nothing in a replicated log, which cannot store markers. May block on disk I/O. Fails like
// KeySearch and Partition::AppendEncoded.
absl::StatusOr<bool> SkipCollidingOffsets(const TopicState& topic, const KeySearch& search,
                                          int32_t partition, int64_t position,
                                          std::vector<AppendCondition>* conditions);

}  // namespace eventlog::inline v1::internal
