// Moves and reports the positions of a consumer.
#include <algorithm>

#include "base/error.h"
#include "client/consumer_state.h"
#include "client/offset_spec.h"
#include "engine/storage/log_storage.h"
#include "format/change.h"

namespace eventlog::inline v1::internal {
namespace {

// A replica may not know yet that it has been replaced as the leader, and so lacks the records
// before a position that its successor has stored. Committing an empty change finds that out.
absl::Status ConfirmLeadership(Engine* engine) {
  if (engine->storage().kind() != LogKind::kReplicated || engine->role().get() != Role::kWriter) {
    return absl::OkStatus();
  }
  const absl::Status committed = engine->replicator().Replicate(
      EncodeChange(absl::Span<const ChangedLogStart>()), [] { return absl::OkStatus(); });
  return ReasonOf(committed) == ErrorReason::kTimedOut ? NotLeaderError() : committed;
}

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
    if (offset.offset > fetcher->partition()->high_watermark()) {
      EVENTLOG_RETURN_IF_ERROR(ConfirmLeadership(fetcher->topic()->engine()));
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
    const int64_t next = std::max(position, fetcher->partition()->log_start_offset());
    lag += std::max<int64_t>(fetcher->end() - next, 0);
  }
  return lag;
}

}  // namespace eventlog::inline v1::internal
