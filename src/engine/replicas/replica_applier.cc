#include "engine/replicas/replica_applier.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/error.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "partition/atomic_write.h"
#include "partition/replica_copy.h"

namespace eventlog::inline v1::internal {
namespace {

// The records of one partition in a journal group from the leader.
struct LeaderRecords {
  // One batch of a Kafka client, or consecutive other records.
  struct Run {
    std::optional<EncodedBatch> batch = {};
    std::vector<ProducerRecord> records = {};
  };

  std::shared_ptr<TopicState> topic;
  std::shared_ptr<Partition> partition;
  std::vector<Run> runs;
  int64_t end_offset = 0;  // of the partition, once it has the runs
  int32_t leader_epoch = 0;
};

// Adds the frame's records to *to, except for those that the partition already has.
absl::Status AddNew(const JournalFrame& frame, LeaderRecords* to) {
  const int64_t known_end = to->end_offset;
  if (frame.first_offset > known_end) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     fmt::format("topic {}: the leader's records continue at offset {}, but this "
                                 "replica ends at offset {}",
                                 *to->topic->name(), frame.first_offset, known_end));
  }
  if (frame.end_offset() <= known_end) return absl::OkStatus();
  to->end_offset = frame.end_offset();
  to->leader_epoch = frame.leader_epoch;
  if (auto batch = BatchOfFrame(frame); batch.has_value() && frame.first_offset == known_end) {
    to->runs.push_back({.batch = std::move(batch)});
    return absl::OkStatus();
  }
  if (to->runs.empty() || to->runs.back().batch.has_value()) to->runs.emplace_back();
  std::string_view left = frame.records;
  for (int64_t offset = frame.first_offset; offset < frame.end_offset(); ++offset) {
    EncodedRecord encoded;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &encoded));
    if (offset < known_end) continue;
    ProducerRecord& record = to->runs.back().records.emplace_back(ToProducerRecord(encoded));
    record.timestamp =
        absl::FromUnixMillis(TimestampAt(frame.base_timestamp_ms, encoded.timestamp_delta_ms));
  }
  return absl::OkStatus();
}

// A single batch is atomic without the journal.
bool IsOneLargeBatch(const std::vector<WritePart>& parts) {
  return parts.size() == 1 && parts.front().encoded != nullptr &&
         parts.front().encoded->records.size() >= Partition::kBulkBytes;
}

}  // namespace

// After a role change, local appends and the new leader's records never interleave in a partition.
// The leader's records are written through the journal, which first rejects the pending group of
// local appends.
void ReplicaApplier::SetFollows(bool follows) const {
  if (!follows)
    environment_.offsets->NoteUseOfAll();  // groups may have been active on the old leader
  environment_.memberships->SetFollows(follows);
  environment_.role->Set(follows ? Role::kFollower : Role::kWriter);
  const TopicManager::Guard no_topic_change(environment_.topic_manager);
  for (const auto& partition : environment_.topics->Partitions()) partition->SetFollows(follows);
}

// Stores the new leader epoch in the checkpoint before any record with that epoch is written (R15).
absl::Status ReplicaApplier::BeginEpoch(int32_t leader_epoch) const {
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->RaiseLeaderEpoch(leader_epoch));
  // A former leader applies old entries again. If that lowered the epoch, its consumers would take
  // the newer records that they have read for a truncation.
  for (const auto& partition : environment_.topics->Partitions()) {
    partition->SetLeaderEpoch(std::max(leader_epoch, partition->leader_epoch()));
  }
  return absl::OkStatus();
}

int32_t ReplicaApplier::leader_epoch() const {
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  return environment_.checkpointer->leader_epoch();
}

absl::Status ReplicaApplier::Apply(std::string_view change) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Change decoded, DecodeChange(change));
  return std::visit([this](const auto& each) { return Apply(each); }, decoded);
}

// Applies all frames of a journal group as one atomic write, because a follower cannot tell which
// of the records belonged to the same atomic write on the leader.
absl::Status ReplicaApplier::Apply(const std::vector<JournalFrame>& frames) const {
  std::map<PartitionKey, LeaderRecords> records;
  for (const JournalFrame& frame : frames) {
    LeaderRecords& to = records[{frame.topic_id, frame.partition}];
    if (to.topic == nullptr) to.topic = environment_.topics->ById(frame.topic_id);
    if (to.topic == nullptr) continue;  // a later change has deleted the topic
    if (to.partition == nullptr) {
      EVENTLOG_RETURN_IF_ERROR(to.topic->FindPartition(frame.partition).status());
      to.partition = to.topic->partition(frame.partition);
      to.end_offset = to.partition->high_watermark();
    }
    EVENTLOG_RETURN_IF_ERROR(AddNew(frame, &to));
  }
  std::vector<WritePart> parts;
  for (const auto& [key, each] : records) {
    for (const LeaderRecords::Run& run : each.runs) {
      parts.push_back({.partition = each.partition,
                       .records = run.records,
                       .leader_epoch = each.leader_epoch,
                       .encoded = run.batch.has_value() ? &*run.batch : nullptr});
    }
  }
  if (parts.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(environment_.tasks->BeforeAppend());
  if (IsOneLargeBatch(parts)) {
    return ReplicaCopy(parts.front().partition.get())
        .AppendBatch(*parts.front().encoded, environment_.time->Now());
  }
  const auto write =
      std::make_shared<AtomicWrite>(std::move(parts), environment_.time->Now(), /*sync=*/false);
  EVENTLOG_RETURN_IF_ERROR(write->Run(environment_.storage->journal()));
  return CatchUp(environment_.checkpointed);
}

absl::Status ReplicaApplier::Apply(const std::vector<ChangedLogStart>& changed) const {
  std::vector<LogStart> log_starts;
  for (const ChangedLogStart& start : changed) {
    const std::shared_ptr<TopicState> topic = environment_.topics->ById(start.topic_id);
    if (topic == nullptr) continue;
    EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(start.partition).status());
    const std::shared_ptr<Partition>& partition = topic->partition(start.partition);
    if (start.offset > partition->high_watermark()) {
      return MakeError(ErrorReason::kDurableDataMissing,
                       fmt::format("topic {}: the leader deleted records up to offset {}, but this "
                                   "replica ends at offset {}",
                                   *topic->name(), start.offset, partition->high_watermark()));
    }
    if (start.offset > partition->log_start_offset()) {
      log_starts.push_back({partition, start.offset});
    }
  }
  if (log_starts.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->DeleteBelow(log_starts));
  // This replica may delete a segment where the leader does not, and so requests no erasure.
  environment_.eraser->Schedule();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
