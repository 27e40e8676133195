#include "kafka_client/retention_watch.h"

#include <cstddef>
#include <utility>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "kafka_client/remote_retention.h"

namespace eventlog::inline v1::kafka_client {
namespace {

// Warn when the records that are not mirrored yet reach this fraction of the topic's retention time
// or size, so that there is still time to react.
constexpr double kWarningThreshold = 0.75;

}  // namespace

void RetentionWatch::Refresh(const Positions& positions) {
  std::vector<TopicPartition> expiring;
  for (const auto& [partition, mapping] : positions.mappings()) {
    if (IsExpiring(partition, mapping.next)) expiring.push_back(partition);
  }
  internal::MutexLock lock(&mutex_);
  expiring_ = std::move(expiring);
}

bool RetentionWatch::IsExpiring(const TopicPartition& partition, int64_t next) {
  const auto topic = log_->DescribeTopic(partition.topic);
  if (!topic.ok() || topic->options.cleanup_policy == CleanupPolicy::kCompact) return false;
  const TopicDescription::Partition& now =
      topic->partitions[static_cast<std::size_t>(partition.partition)];
  const auto [begin, stable, end, log_end] = now.watermarks;
  if (next >= end) return false;
  const double missing = static_cast<double>(end - next) / static_cast<double>(end - begin);
  const auto most = static_cast<double>(topic->options.retention_bytes);
  if (most > 0 && missing * static_cast<double>(now.bytes) > kWarningThreshold * most) return true;
  const absl::Duration retention = topic->options.retention.value_or(absl::InfiniteDuration());
  // Only a mirror that can write to the log holds its records against retention by time.
  if (retention == absl::InfiniteDuration() || !log_.is_read_only()) return false;
  const auto age = AgeOf(partition, next);
  return age.ok() && *age > kWarningThreshold * retention;
}

absl::StatusOr<absl::Duration> RetentionWatch::AgeOf(const TopicPartition& partition,
                                                     int64_t offset) {
  EVENTLOG_ASSIGN_OR_RETURN(auto reader, log_->NewConsumer({.assignment = {partition},
                                                            .from = OffsetSpec::At(offset),
                                                            .max_poll_records = 1}));
  ConsumerRecords records;
  EVENTLOG_RETURN_IF_ERROR(reader.Poll(absl::ZeroDuration(), &records));
  return records.empty() ? absl::ZeroDuration()
                         : log_->options().clock->Now() - records[0].timestamp();
}

void RetentionWatch::CheckRemoteRetention(const Record& record, absl::Duration remote_retention) {
  if (record.timestamp >= log_->options().clock->Now() - remote_retention) return;
  if (!checked_topics_.insert(record.topic).second) return;
  const auto deleted = FindRemoteDeletion(*log_.operator->(), record.topic, remote_retention);
  if (!deleted.ok() || deleted->empty()) return;
  internal::MutexLock lock(&mutex_);
  remote_deletions_[record.topic] = *deleted;
}

std::map<std::string, std::string> RetentionWatch::RemoteDeletions() const {
  internal::MutexLock lock(&mutex_);
  return remote_deletions_;
}

std::vector<TopicPartition> RetentionWatch::Expiring() const {
  internal::MutexLock lock(&mutex_);
  return expiring_;
}

}  // namespace eventlog::inline v1::kafka_client
