// Moves and reports the positions of a consumer.
#include <algorithm>

#include "base/error.h"
#include "client/consumer_state.h"
#include "client/offset_spec.h"
#include "engine/offsets/partition_lag.h"

namespace eventlog::inline v1::internal {
namespace {

void MoveTo(PartitionFetcher* fetcher, int64_t offset, const OffsetSpec& spec) {
  fetcher->SetPosition(offset);
  fetcher->origin().is_sought = OffsetSpecAccess::kind(spec) != OffsetSpecAccess::Kind::kCommitted;
}

}  // namespace

absl::Status ConsumerState::Seek(PartitionFetcher* fetcher, const OffsetSpec& to) {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, starts_.Resolve(*fetcher, to));
  MoveTo(fetcher, offset, to);
  NoteSeek();
  return absl::OkStatus();
}

absl::Status ConsumerState::SeekAll(const OffsetSpec& to) {
  std::vector<int64_t> offsets;
  for (const auto& fetcher : fetchers_) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets.emplace_back(), starts_.Resolve(*fetcher, to));
  }
  for (std::size_t i = 0; i < offsets.size(); ++i) MoveTo(fetchers_[i].get(), offsets[i], to);
  NoteSeek();
  return absl::OkStatus();
}

absl::Status ConsumerState::SeekTo(absl::Span<const TopicPartitionOffset> offsets) {
  std::vector<PartitionFetcher*> fetchers;
  for (const TopicPartitionOffset& offset : offsets) {
    EVENTLOG_ASSIGN_OR_RETURN(auto* fetcher, Find({offset.topic, offset.partition}));
    // A leader that was replaced lacks the records before a position that its successor has stored.
    if (offset.offset > fetcher->partition()->high_watermark() &&
        engine_->role().get() == Role::kWriter) {
      EVENTLOG_RETURN_IF_ERROR(engine_->replicator().ConfirmLeadership());
    }
    if (offset.leader_epoch >= 0) {
      EVENTLOG_RETURN_IF_ERROR(fetcher->CheckExternalPosition(offset.offset, offset.leader_epoch));
    }
    EVENTLOG_RETURN_IF_ERROR(fetcher->Resolve(OffsetSpec::At(offset.offset)).status());
    fetchers.push_back(fetcher);
  }
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    MoveTo(fetchers[i], offsets[i].offset, OffsetSpec::At(offsets[i].offset));
  }
  NoteSeek();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<TopicPartitionOffset>> ConsumerState::ListOffsets(
    const OffsetSpec& spec) const {
  const bool is_end = OffsetSpecAccess::kind(spec) == OffsetSpecAccess::Kind::kLatest;
  std::vector<TopicPartitionOffset> offsets;
  std::vector<const Partition*> held;
  for (const auto& fetcher : fetchers_) {
    const int64_t high_watermark = fetcher->partition()->high_watermark();
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, starts_.Resolve(*fetcher, spec));
    EVENTLOG_ASSIGN_OR_RETURN(offsets.emplace_back(), fetcher->WithEpoch(offset));
    if (is_end && offset < high_watermark) held.push_back(fetcher->partition());
  }
  ReportHeldBack(engine_.get(), held);  // a caller that reads up to these offsets stops early
  return offsets;
}

absl::StatusOr<int64_t> ConsumerState::Lag() const {
  int64_t lag = 0;
  for (const auto& fetcher : fetchers_) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t position, starts_.Position(fetcher.get()));
    lag += LagInPartition(fetcher->partition(), position, fetcher->end());
  }
  return lag;
}

}  // namespace eventlog::inline v1::internal
