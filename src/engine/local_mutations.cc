#include "engine/local_mutations.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "base/error.h"
#include "engine/append/partitioned_records.h"
#include "engine/keys/expectations.h"
#include "engine/replicas/replica_erasures.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::Status LocalMutations::CheckWritable() const {
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  return environment_.health->Check();
}

absl::Status LocalMutations::AppendAll(const TopicState& topic,
                                       absl::Span<const int32_t> partitions,
                                       absl::Span<const ProducerRecord> records,
                                       const LogMoment& now,
                                       std::vector<RecordMetadata>* metadata) const {
  const Appender& appender = *environment_.writes.appender;
  if (AreAllEqual(partitions)) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset,
                              appender.Append(topic, partitions[0], records, now));
    AddMetadata(records, partitions[0], offset, now, metadata);
    return absl::OkStatus();
  }
  PartitionedRecords partitioned(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    partitioned.Add(topic, partitions[i], records[i], i);
  }
  std::vector<WritePart> parts = partitioned.Parts();
  Expectations expectations(environment_.writes.storage->journal());
  partitioned.AddTo(&expectations, parts);
  EVENTLOG_RETURN_IF_ERROR(
      appender.AppendToSeveral(topic, absl::MakeSpan(parts), expectations, now));
  if (metadata != nullptr) *metadata = partitioned.Metadata(parts, now);
  return absl::OkStatus();
}

absl::Status LocalMutations::Write(const WriteBatchState& batch,
                                   std::vector<RecordMetadata>* metadata) const {
  if (batch.size() == 0) return absl::OkStatus();
  BatchWrite write(environment_.writes, batch);
  EVENTLOG_RETURN_IF_ERROR(write.Prepare());
  EVENTLOG_RETURN_IF_ERROR(write.Run());
  return write.Finish(metadata);
}

absl::Status LocalMutations::DeleteTopic(std::string_view name) const {
  environment_.writes.groups->AwaitGuests();  // a reader of the topic could not restore its group
  EVENTLOG_RETURN_IF_ERROR(environment_.topic_manager->DeleteTopic(name));
  if (replicas() != nullptr) environment_.erasures->EraseLeftovers();
  return absl::OkStatus();
}

absl::Status LocalMutations::DeleteRecords(const TopicState& topic, int32_t partition,
                                           int64_t offset) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Partition* found, topic.FindPartition(partition));
  if (topic.is_managed()) {
    return MakeError(ErrorReason::kReservedTopic,
                     "cannot delete records of an event store: erase a stream or a tag instead");
  }
  const int64_t high_watermark = found->high_watermark();
  if (offset < 0 || offset > high_watermark) {
    return WithActualOffset(
        MakeError(offset < 0 ? ErrorReason::kBelowLogStart : ErrorReason::kBeyondHighWatermark,
                  fmt::format("{}-{}: cannot delete the records before offset {}: the "
                              "high watermark is {}",
                              *topic.name(), partition, offset, high_watermark)),
        offset < 0 ? found->log_start_offset() : high_watermark);
  }
  const Eraser::Intent intent(environment_.eraser);
  const int64_t first_stored = FirstStoredOffset(*found);
  EVENTLOG_RETURN_IF_ERROR(
      environment_.retention->DeleteRecords(topic.partition(partition), offset));
  EVENTLOG_RETURN_IF_ERROR(environment_.eraser->EraseDeletedSegments(*found));
  if (replicas() != nullptr && FirstStoredOffset(*found) > first_stored) {
    environment_.erasures->EraseLeftovers();
  }
  return topic.CheckNotDeleted();  // the topic may have been deleted concurrently
}

absl::Status LocalMutations::Compact(const TopicState& topic) const {
  if (!environment_.role->writes_files()) return ReadOnlyError();
  if (topic.is_managed()) {
    return MakeError(ErrorReason::kInvalidOption, "an event store cannot be compacted");
  }
  if (topic.config().cleanup_policy == CleanupPolicy::kDelete) {
    return MakeError(
        ErrorReason::kInvalidOption,
        "topic " + *topic.name() + " is not compacted: set TopicOptions::cleanup_policy");
  }
  const bool leads = replicas() != nullptr && environment_.role->get() == Role::kWriter;
  EVENTLOG_RETURN_IF_ERROR(leads ? environment_.erasures->Compact(topic) : CompactHere(topic));
  return topic.CheckNotDeleted();  // the topic may have been deleted concurrently
}

absl::Status LocalMutations::CompactHere(const TopicState& topic) const {
  const Eraser::Intent intent(environment_.eraser);
  for (const auto& partition : topic.partitions()) {
    EVENTLOG_RETURN_IF_ERROR(environment_.compactor->Compact(partition).status());
  }
  EVENTLOG_RETURN_IF_ERROR(environment_.eraser->Erase());
  return replicas() == nullptr ? absl::OkStatus() : replicas()->AwaitErasure(0);
}

absl::Status LocalMutations::EraseRecords(const TopicState& topic,
                                          absl::Span<const int64_t> offsets) const {
  const bool are_visible =
      offsets.empty() ||
      (offsets.front() >= 0 && offsets.back() < topic.partition(0)->high_watermark());
  if (!topic.is_managed() || !are_visible ||
      std::adjacent_find(offsets.begin(), offsets.end(), std::greater_equal()) != offsets.end()) {
    return MakeError(ErrorReason::kInvalidOption,
                     "the offsets to erase must be ascending and exist in a managed topic");
  }
  if (replicas() != nullptr) return environment_.erasures->Remove(topic, offsets);
  EVENTLOG_RETURN_IF_ERROR(environment_.compactor->RemoveRecords(topic, offsets));
  return environment_.eraser->Erase();
}

absl::Status LocalMutations::RunMaintenance(absl::Duration budget) const {
  if (environment_.role->get() == Role::kReader)
    return environment_.role->tailer()->RunMaintenance();
  environment_.sender->RunDue(budget);
  environment_.scheduler->RunDue(budget);
  return environment_.health->Check();
}

}  // namespace eventlog::inline v1::internal
