#include "engine/replicas/replica_copier.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "catalog/checkpoint_file.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "partition/replica_copy.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether the topic's records are state changes. The follower needs every state change that follows
// its LogCopy, or else a newer LogCopy.
bool HasStateChanges(const TopicState& topic) {
  return *topic.name() == kConsumerOffsetsTopic || *topic.name() == kShareStateTopic;
}

}  // namespace

// The copied state of a work queue must not refer to jobs that the copy lacks. So the end offsets
// of __share_group_state are determined before those of all other topics. The follower receives
// later state changes as replication entries.
absl::StatusOr<std::map<PartitionKey, int64_t>> ReplicaCopier::SealShareState() const {
  std::map<PartitionKey, int64_t> ends;
  const auto topic = environment_.topics->Find(kShareStateTopic);
  if (!topic.ok()) return ends;
  for (const auto& partition : (*topic)->partitions()) {
    EVENTLOG_RETURN_IF_ERROR(partition->SealAll());
    EVENTLOG_ASSIGN_OR_RETURN(const PartitionCheckpoint stored,
                              partition->maintenance().SyncForCheckpoint(0));
    ends[{stored.topic_id, stored.partition}] = stored.end_offset;
  }
  return ends;
}

absl::StatusOr<LogCopy> ReplicaCopier::DescribeForCopy() const {
  const TopicManager::Guard no_topic_change(environment_.topic_manager);
  EVENTLOG_ASSIGN_OR_RETURN(const auto share_state_ends, SealShareState());
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->Make());
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  LogCopy copy;
  EVENTLOG_ASSIGN_OR_RETURN(copy.checkpoint, ReadCheckpoint(environment_.storage->file_system(),
                                                            environment_.options->directory));
  for (PartitionCheckpoint& entry : copy.checkpoint.partitions) {
    const auto end = share_state_ends.find({entry.topic_id, entry.partition});
    if (end == share_state_ends.end() || end->second >= entry.end_offset) continue;
    if (end->second < std::max(entry.segment_base_offset, entry.log_start_offset)) {
      return absl::UnavailableError(
          "cannot start copying the log to a replica: the work queue state is changing too fast; "
          "retry");
    }
    entry.end_offset = end->second;
  }
  copy.catalog.log_id = catalog()->log_id();
  copy.catalog.next_topic_id = catalog()->next_topic_id();
  copy.catalog.topics = catalog()->topics();
  return copy;
}

absl::StatusOr<CopiedRecords> ReplicaCopier::ReadForCopy(const PartitionKey& key, int64_t offset,
                                                         int64_t max_bytes) const {
  const std::shared_ptr<TopicState> topic = environment_.topics->ById(key.first);
  if (topic == nullptr) {
    // A new topic is in the catalog before it is open, and must not be taken for a deleted one.
    const TopicManager::Guard no_topic_change(environment_.topic_manager);
    if (key.first < catalog()->next_topic_id() && environment_.topics->ById(key.first) == nullptr) {
      return CopiedRecords{.deleted_below = std::numeric_limits<int64_t>::max()};
    }
    return absl::UnavailableError(
        "cannot copy the topic from this replica: it does not have the topic yet");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto partition, topic->FindPartition(key.second));
  std::vector<StoredBatch> batches;
  const auto read = [&]() -> absl::Status {
    FetchCursor cursor;
    return partition->Read(offset, max_bytes, &cursor, &batches);
  };
  absl::Status status = read();
  if (!batches.empty() && batches.front().stored.empty()) {  // the batches are not in a segment yet
    batches.clear();
    EVENTLOG_RETURN_IF_ERROR(partition->SealAll());
    status = read();
  }
  if (ReasonOf(status) == ErrorReason::kBelowLogStart && !HasStateChanges(*topic)) {
    return CopiedRecords{.deleted_below = partition->log_start_offset()};
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  if (batches.empty()) {
    return absl::UnavailableError("the records to copy were deleted; restart the copy");
  }
  // Return only whole batches. A follower that has received part of a batch requests the rest
  // later, and that request must work regardless of how many batches this read returns.
  const auto most = static_cast<std::size_t>(max_bytes);
  std::string bytes;
  bytes.reserve(most);
  for (const StoredBatch& batch : batches) {
    if (!bytes.empty() && bytes.size() + batch.stored.size() > most) break;
    bytes += batch.stored;
  }
  return CopiedRecords{.batches = std::move(bytes)};
}

absl::StatusOr<std::vector<MissingRecords>> ReplicaCopier::BeginCopy(const LogCopy& copy) const {
  // Store the leader epoch in the checkpoint before writing any batch with that epoch (R15).
  EVENTLOG_RETURN_IF_ERROR(environment_.applier->BeginEpoch(copy.checkpoint.leader_epoch));
  std::set<int32_t> ids;
  for (const CatalogTopic& topic : copy.catalog.topics) ids.insert(topic.id);
  const std::vector<CatalogTopic> known = catalog()->topics();
  for (const CatalogTopic& topic : known) {  // delete first: a new topic may reuse the name
    if (!ids.contains(topic.id))
      EVENTLOG_RETURN_IF_ERROR(environment_.topic_manager->ApplyDelete(topic.id));
  }
  for (const CatalogTopic& topic : copy.catalog.topics)
    EVENTLOG_RETURN_IF_ERROR(environment_.topic_manager->ApplyPut(topic));
  EVENTLOG_RETURN_IF_ERROR(catalog()->SkipIds(copy.catalog.next_topic_id));
  std::vector<MissingRecords> missing;
  std::vector<MissingRecords> state_changes;
  std::vector<LogStart> log_starts;
  for (const PartitionCheckpoint& entry : copy.checkpoint.partitions) {
    const std::shared_ptr<TopicState> topic = environment_.topics->ById(entry.topic_id);
    if (topic == nullptr) continue;
    EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(entry.partition).status());
    const std::shared_ptr<Partition>& partition = topic->partition(entry.partition);
    log_starts.push_back({partition, entry.log_start_offset});
    (HasStateChanges(*topic) ? state_changes : missing)
        .push_back({partition, {entry.topic_id, entry.partition}, entry.end_offset});
  }
  EVENTLOG_RETURN_IF_ERROR(SkipTo(log_starts));
  // Copy these first, because the copy restarts if a checkpoint of the leader has deleted them.
  missing.insert(missing.end(), state_changes.begin(), state_changes.end());
  return missing;
}

absl::Status ReplicaCopier::SkipTo(absl::Span<const LogStart> log_starts) const {
  // A checkpoint that included only some of the new log start offsets could delete segments before
  // all those offsets are durable.
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  for (const LogStart& each : log_starts) {
    EVENTLOG_RETURN_IF_ERROR(ReplicaCopy(each.partition.get()).SkipTo(each.offset));
  }
  // After this checkpoint, nothing references the segments below the new log start offsets.
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->MakeGuarded());
  for (const LogStart& each : log_starts) {
    each.partition->maintenance()
        .RemoveBelowLogStart()
        .IgnoreError();  // a leftover file is harmless
  }
  return absl::OkStatus();
}

absl::Status ReplicaCopier::FinishCopy(LogCopy copy) const {
  Checkpoint& checkpoint = copy.checkpoint;
  for (const PartitionCheckpoint& entry : checkpoint.partitions) {
    const std::shared_ptr<TopicState> topic = environment_.topics->ById(entry.topic_id);
    if (topic != nullptr &&
        topic->partition(entry.partition)->high_watermark() < entry.end_offset) {
      return absl::UnavailableError(
          "some copied records were lost when the replica recovered; restart the copy");
    }
  }
  bool is_ahead = false;  // unused: the next checkpoint stores the state
  for (CheckpointedTopic* each : environment_.checkpointed)
    EVENTLOG_RETURN_IF_ERROR(each->Load(&checkpoint, &is_ahead));
  std::vector<LogStart> log_starts;
  for (const PartitionCheckpoint& entry : checkpoint.partitions) {
    const std::shared_ptr<TopicState> topic = environment_.topics->ById(entry.topic_id);
    if (topic != nullptr) {
      topic->key_placement()->Resample();
      log_starts.push_back({topic->partition(entry.partition), entry.log_start_offset});
    }
  }
  return environment_.checkpointer->DeleteBelow(log_starts);
}

}  // namespace eventlog::inline v1::internal
