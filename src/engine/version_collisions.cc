#include "engine/version_collisions.h"

#include <algorithm>
#include <limits>
#include <set>

#include "engine/topic_state.h"
#include "eventlog/status_macros.h"
#include "partition/encoded_batch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxSkippedOffsets = 1000;
// A colliding offset this close to the log end could be reached between the check and the append.
constexpr int64_t kRaceOffsets = 1000;

// The marker aborts the transaction of a producer ID that no client has, so it affects no record.
absl::Status AppendUnusedMarker(Partition* partition, const LogMoment& now) {
  const WriterIdentity nobody = {std::numeric_limits<int64_t>::max(), 0};
  const EncodedBatch marker =
      MarkerBatch(nobody, /*commits=*/false, /*coordinator_epoch=*/0, now.wall_ms);
  return partition->AppendEncoded(marker, now).status();
}

}  // namespace

absl::StatusOr<bool> SkipCollidingOffsets(const TopicState& topic, const KeySearch& search,
                                          absl::Span<const ProducerRecord> records,
                                          std::vector<AppendCondition>* conditions) {
  if (!search.has_other_partitions() || topic.engine()->storage().kind() == LogKind::kReplicated) {
    return false;
  }
  // Only the last record of the key becomes its version.
  const auto last =
      std::find_if(records.rbegin(), records.rend(), [&](const ProducerRecord& record) {
        return !record.key.is_null() && record.key.view() == search.key();
      });
  if (last == records.rend()) return false;
  Partition* const home = topic.partition(search.home()).get();
  const int64_t log_end = home->AppendedSoFar().end_offset;
  const int64_t offset = log_end + (records.rend() - last - 1);
  EVENTLOG_ASSIGN_OR_RETURN(const std::set<int64_t> used, search.OffsetsOutsideHome(offset));
  int64_t colliding = 0;
  while (used.contains(offset + colliding)) ++colliding;
  if (used.empty() || colliding > kMaxSkippedOffsets) return false;
  for (int64_t i = 0; i < colliding; ++i) {
    EVENTLOG_RETURN_IF_ERROR(AppendUnusedMarker(home, topic.engine()->log_time().Now()));
  }
  if (*used.begin() - offset < kRaceOffsets) {
    conditions->push_back({.partition = home, .log_end = log_end});
  }
  return colliding > 0;
}

}  // namespace eventlog::inline v1::internal
