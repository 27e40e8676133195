#include "connect/paused_partitions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::Status PausedPartitions::Pause(Consumer* reader, const RecordView& record,
                                     absl::Status error) {
  const TopicPartition partition = {std::string(record.topic()), record.partition()};
  Retry& retry = retries_[partition];
  retry.record = {partition.topic, partition.partition, record.offset(), retry.record.tries + 1};
  retry.error = std::move(error);
  retry.backoff = std::clamp(2 * retry.backoff, first_backoff_, absl::Minutes(1));
  retry.due = clock_->Monotonic() + retry.backoff;
  return reader->Pause({&partition, 1});
}

absl::StatusOr<absl::Duration> PausedPartitions::ResumeDue(Consumer* reader) {
  absl::Duration next = absl::InfiniteDuration();
  for (auto& [partition, retry] : retries_) {
    if (retry.due <= clock_->Monotonic()) {
      EVENTLOG_RETURN_IF_ERROR(reader->Resume({&partition, 1}));
      retry.due = absl::InfiniteDuration();
    }
    next = std::min(next, retry.due - clock_->Monotonic());
  }
  return std::max(next, absl::ZeroDuration());
}

void PausedPartitions::MakeDue() {
  for (auto& [partition, retry] : retries_) retry.due = -absl::InfiniteDuration();
}

void PausedPartitions::NoteStored(const TopicPartitionOffset& next) {
  const auto retry = retries_.find({next.topic, next.partition});
  if (retry != retries_.end() && retry->second.record.offset < next.offset) retries_.erase(retry);
}

absl::Status PausedPartitions::error() const {
  return retries_.empty() ? absl::OkStatus() : retries_.begin()->second.error;
}

std::vector<FailingRecord> PausedPartitions::records() const {
  std::vector<FailingRecord> records;
  records.reserve(retries_.size());
  for (const auto& [partition, retry] : retries_) records.push_back(retry.record);
  return records;
}

}  // namespace eventlog::inline v1::internal
