#include "engine/version_collisions.h"

#include <limits>
#include <memory>
#include <set>
#include <string>

#include "engine/topic_state.h"
#include "eventlog/status_macros.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxSkippedOffsets = 1000;
// A colliding offset this close to the log end could be reached between the check and the append.
constexpr int64_t kRaceOffsets = 1000;

// The marker aborts the transaction of a producer ID that no client has, so it affects no record.
absl::Status AppendUnusedMarker(Partition* partition, const LogMoment& now) {
  const auto records =
      std::make_shared<const std::string>(EncodeMarker(/*commits=*/false, /*coordinator_epoch=*/0));
  BatchHeader header;
  header.attributes = kTransactional | kControlBatch;
  header.writer = {std::numeric_limits<int64_t>::max(), 0};
  header.base_timestamp_ms = header.max_timestamp_ms = now.wall_ms;
  header.record_count = 1;
  header.uncompressed_bytes = static_cast<uint32_t>(records->size());
  return partition->AppendEncoded({header, *records, *records, records}, now).status();
}

}  // namespace

absl::StatusOr<bool> SkipCollidingOffsets(const TopicState& topic, const KeySearch& search,
                                          int64_t position,
                                          std::vector<AppendCondition>* conditions) {
  if (!search.has_former_partitions() || topic.engine()->kind() == LogKind::kReplicated) {
    return false;
  }
  Partition* const home = topic.partition(search.home()).get();
  const int64_t log_end = home->AppendedSoFar().end_offset;
  const int64_t offset = log_end + position;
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
