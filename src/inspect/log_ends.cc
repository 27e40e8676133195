#include "inspect/log_ends.h"

#include <algorithm>

#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "format/skipped_offsets.h"

namespace eventlog::inline v1::inspect {

absl::StatusOr<std::optional<int64_t>> LogEnds::Find(const TopicPartition& partition) {
  const auto known = ends_.find(partition);
  if (known != ends_.end()) return known->second;
  std::optional<int64_t> end;
  if (const auto topic = log_->FindTopic(partition.topic); topic.ok()) {
    const auto opened = log_->OpenPartition(**topic, partition.partition);
    const ErrorReason reason = ReasonOf(opened.status());
    const bool is_missing =
        reason == ErrorReason::kUnknownTopic || reason == ErrorReason::kUnknownPartition;
    if (!is_missing) EVENTLOG_RETURN_IF_ERROR(opened);
    if (opened.ok()) end = opened->end_offset();
  }
  ends_[partition] = end;
  return end;
}

absl::StatusOr<std::optional<int64_t>> LogEnds::Lag(const TopicPartitionOffset& committed) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> end,
                            Find({committed.topic, committed.partition}));
  if (!end.has_value()) return end;
  const auto batch_end = [&](int64_t offset) {
    const auto topic = log_->FindTopic(committed.topic);
    if (!topic.ok()) return offset;
    auto opened = log_->OpenPartition(**topic, committed.partition);
    if (!opened.ok()) return offset;
    const auto batch = opened->Read(offset);
    return batch.ok() ? batch->next_offset : offset;
  };
  const int64_t skipped = internal::CountSkippedOffsets(committed.offset, *end, batch_end);
  // Clamp the lag to 0. An offset commit may reach a segment earlier than the consumed records do.
  return std::optional(std::max<int64_t>(0, *end - committed.offset - skipped));
}

}  // namespace eventlog::inline v1::inspect
