#include "client/start_positions.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "client/later_partitions.h"
#include "client/losses.h"
#include "client/offset_spec.h"
#include "fmt/format.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether the consumer expects all records that are appended from its start on.
bool FollowsWithoutGaps(const ConsumerOptions& options) {
  using Kind = OffsetSpecAccess::Kind;
  const Kind from = OffsetSpecAccess::kind(options.from.value_or(OffsetSpec::Earliest()));
  return ReportsLosses(options.auto_offset_reset) && from != Kind::kAt &&
         from != Kind::kForTimestamp;
}

}  // namespace

absl::StatusOr<int64_t> StartPositions::ResetPosition(const PartitionFetcher& fetcher,
                                                      const absl::Status& why) const {
  if (options_.auto_offset_reset == AutoOffsetReset::kNone) return why;
  return fetcher.Resolve(StartsAtLatest(options_.auto_offset_reset) ? OffsetSpec::Latest()
                                                                    : OffsetSpec::Earliest());
}

int64_t StartPositions::Resume(const PartitionFetcher& fetcher, int64_t start) const {
  if (ReportsLosses(options_.auto_offset_reset)) return start;
  return std::max(start, fetcher.partition()->log_start_offset());
}

bool StartPositions::HasCommitted(const PartitionFetcher& fetcher) const {
  return engine_->offsets()
      ->Committed({options_.group, *fetcher.topic()->name(), fetcher.number()})
      .has_value();
}

absl::StatusOr<std::optional<int64_t>> StartPositions::CommittedPosition(
    const PartitionFetcher& fetcher) const {
  if (options_.group.empty()) return std::nullopt;
  const auto committed =
      engine_->offsets()->Committed({options_.group, *fetcher.topic()->name(), fetcher.number()});
  if (!committed.has_value()) return std::nullopt;
  // Records that the group has processed may have been lost, for example in a power loss, and new
  // records may have reused their offsets. Report that, because resuming at the committed offset
  // would skip the new records.
  EVENTLOG_RETURN_IF_ERROR(fetcher.CheckNotTruncated(committed->offset, committed->leader_epoch));
  return committed->offset;
}

absl::StatusOr<int64_t> StartPositions::CommittedOrReset(const PartitionFetcher& fetcher) const {
  const int64_t start = fetcher.partition()->log_start_offset();
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, CommittedPosition(fetcher));
  if (committed.has_value() && (*committed >= start || ReportsLosses(options_.auto_offset_reset))) {
    return *committed;
  }
  if (!committed.has_value() &&
      IsLaterPartition(engine_, options_, *fetcher.topic()->name(), fetcher.number())) {
    return 0;
  }
  const std::string why =
      committed.has_value()
          ? fmt::format("the committed offset {} is below the log start offset {}", *committed,
                        start)
          : std::string("no committed offset to start from");
  return ResetPosition(fetcher,
                       WithActualOffset(MakeError(ErrorReason::kBelowLogStart,
                                                  fmt::format("{}-{}: {}", *fetcher.topic()->name(),
                                                              fetcher.number(), why)),
                                        start));
}

absl::StatusOr<int64_t> StartPositions::Position(PartitionFetcher* fetcher) const {
  if (!fetcher->position().has_value()) {
    int64_t start = 0;  // of a partition that was added after a consumer without a group began
    if (!has_subscribed_ || !options_.group.empty() || !FollowsWithoutGaps(options_)) {
      EVENTLOG_ASSIGN_OR_RETURN(start, options_.from.has_value() ? fetcher->Resolve(*options_.from)
                                                                 : CommittedOrReset(*fetcher));
    }
    fetcher->SetPosition(start);
    fetcher->origin().start = start;
  }
  return *fetcher->position();
}

absl::StatusOr<int64_t> StartPositions::Resolve(const PartitionFetcher& fetcher,
                                                const OffsetSpec& to) const {
  if (OffsetSpecAccess::kind(to) != OffsetSpecAccess::Kind::kCommitted) return fetcher.Resolve(to);
  if (options_.group.empty()) {
    return MakeError(ErrorReason::kNoGroup,
                     "cannot resolve committed offsets: the consumer has no group");
  }
  return CommittedOrReset(fetcher);
}

// Resolves the fetcher's start position immediately, because OffsetSpec::Latest means the end of
// the partition when the consumer is created or assigned. If a group's committed offset is invalid,
// the error is ignored here and reported by Poll.
absl::Status StartPositions::Start(PartitionFetcher* fetcher) const {
  // The start comes first, so that a concurrent append cannot move it past the end.
  const absl::Status started = Position(fetcher).status();
  if (options_.until.has_value()) {
    // Resolve it by the high watermark, so that the fetcher knows if a transaction stops it early.
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t until,
                              fetcher->PartitionOffsets::Resolve(*options_.until));
    fetcher->SetUntil(until);
  }
  return options_.from.has_value() ? started : absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
