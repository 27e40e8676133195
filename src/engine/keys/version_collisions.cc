#include "engine/keys/version_collisions.h"

#include <limits>
#include <set>

#include "engine/storage/log_storage.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "partition/encoded_batch.h"

namespace eventlog::inline v1::internal {
namespace {

// A colliding offset this close to the log end could be reached between the check and the append.
constexpr int64_t kRaceOffsets = 1000;

// The marker aborts the transaction of a producer ID that no client has, so it affects no record.
absl::Status AppendUnusedMarker(Partition* partition, const LogMoment& now) {
  const WriterIdentity no_client = {std::numeric_limits<int64_t>::max(), 0};
  const EncodedBatch marker =
      MarkerBatch(no_client, /*commits=*/false, /*coordinator_epoch=*/0, now.wall_ms);
  return partition->AppendEncoded(marker, now).status();
}

}  // namespace

absl::StatusOr<bool> SkipCollidingOffsets(const TopicState& topic, const KeySearch& search,
                                          int32_t partition, int64_t position,
                                          std::vector<AppendCondition>* conditions) {
  if (topic.engine()->storage().kind() == LogKind::kReplicated) return false;
  Partition* const target = topic.partition(partition).get();
  const int64_t log_end = target->AppendedSoFar().end_offset;
  const int64_t offset = log_end + position;
  EVENTLOG_ASSIGN_OR_RETURN(const std::set<int64_t> used, search.OffsetsOutside(partition, offset));
  if (used.empty()) return false;
  // Other threads may skip the same offsets concurrently, so read the log end again each time.
  while (used.contains(target->AppendedSoFar().end_offset + position)) {
    EVENTLOG_RETURN_IF_ERROR(AppendUnusedMarker(target, topic.engine()->log_time().Now()));
  }
  if (*used.begin() - offset < kRaceOffsets) {
    conditions->push_back({.partition = target, .log_end = log_end});
  }
  return used.contains(offset);
}

}  // namespace eventlog::inline v1::internal
