#include "engine/topics/topic_state.h"

#include <algorithm>

#include "base/error.h"
#include "engine/storage/log_storage.h"
#include "engine/storage/recovery.h"
#include "fmt/format.h"
#include "format/record.h"
#include "journal/arena.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {

absl::Status TopicState::DeletedError() const {
  return MakeError(ErrorReason::kUnknownTopic, "topic " + *name_ + " is deleted");
}

absl::Status TopicState::RefreshAndCheck(const ProducerRecord& record) const {
  EVENTLOG_RETURN_IF_ERROR(engine_->Refresh());
  return Check(record);
}

void TopicState::SetConfig(const TopicConfig& config) {
  const PartitionConfig of_partition = ConfigOfPartition(config, engine_->storage().kind());
  for (const auto& partition : partitions_) partition->SetConfig(of_partition);
  batch_bytes_.store(config.batch_bytes, std::memory_order_relaxed);
  linger_ms_.store(config.linger_ms, std::memory_order_relaxed);
  is_journaled_.store(of_partition.acknowledgement == Acknowledgement::kDisk ||
                          of_partition.acknowledgement == Acknowledgement::kReplicas,
                      std::memory_order_relaxed);
  const bool has_replicas = engine_->storage().kind() == LogKind::kReplicated;
  min_in_sync_.store(std::max(config.durability == Durability::kReplicated ? 2 : 1,
                              has_replicas ? MinInSyncReplicas(config) : 1),
                     std::memory_order_relaxed);
  key_rules_.store(KeyRulesOf(config), std::memory_order_relaxed);
  MutexLock lock(&config_mutex_);
  config_ = config;
}

TopicConfig TopicState::config() const {
  MutexLock lock(&config_mutex_);
  return config_;
}

TopicDescription TopicState::Describe() const {
  const TopicConfig config = this->config();
  TopicDescription description;
  description.name = *name_;
  description.options = ToOptions(config);
  description.no_arena = engine_->storage().arena()->WhyOff();
  description.topic_id = partitions_.front()->name().identity.topic.ToBase64();
  for (int32_t number = 0; number < config.partitions; ++number) {
    const auto& partition = this->partition(number);
    const CompactionReport report = partition->maintenance().compaction_report();
    description.partitions.push_back(
        {partition->watermarks(),
         partition->bytes(),
         {report.ended_ms == 0 ? absl::InfinitePast() : absl::FromUnixMillis(report.ended_ms),
          report.bytes_before, report.bytes_after, report.records_removed, report.error}});
  }
  return description;
}

int32_t TopicState::ChoosePartition(const ProducerRecord& record, int32_t partitions) {
  if (!record.key.is_null()) return PartitionForKey(record.key.view(), partitions);
  return sticky_.Next(partitions, batch_bytes_.load(std::memory_order_relaxed),
                      static_cast<int64_t>(MaxEncodedRecordBytes(record)));
}

absl::StatusOr<Partition*> TopicState::FindPartition(int32_t partition) const {
  if (partition < 0 || partition >= static_cast<int32_t>(partitions_.size())) {
    return MakeError(ErrorReason::kUnknownPartition,
                     fmt::format("topic {} has partitions 0 to {}; there is no partition {}",
                                 *name_, partitions_.size() - 1, partition));
  }
  return partitions_[static_cast<std::size_t>(partition)].get();
}

}  // namespace eventlog::inline v1::internal
