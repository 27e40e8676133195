#include "engine/queues/queues.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/queues/job_index.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"
#include "format/change.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr ShareLog kShareLogs[] = {ShareLog::kAcknowledgements, ShareLog::kDeliveries};

// Adapts one partition of __share_group_state to Replay.
struct ReplayedShares {
  ShareGroups* groups;
  ShareLog log;

  int64_t upto() const { return groups->upto(log); }
  void SkipTo(int64_t upto) const { groups->SkipTo(log, upto); }
  absl::Status ApplyRecord(std::string_view key, std::optional<std::string_view> value,
                           int64_t offset) const {
    return groups->ApplyRecord(log, key, value, offset);
  }
};

const std::shared_ptr<Partition>& PartitionOf(const TopicState& topic, ShareLog log) {
  return topic.partition(static_cast<int32_t>(log));
}

}  // namespace

absl::StatusOr<std::shared_ptr<TopicState>> Queues::OpenTopic() {
  constexpr int64_t kSegmentBytes = 16 << 20;  // each job adds about 150 bytes
  return environment_.topic_manager->OpenInternalTopic(
      kShareStateTopic,
      ConfigOfCheckpointedTopic(static_cast<int32_t>(std::size(kShareLogs)), kSegmentBytes));
}

// Appends records without an fsync. Call NoteApplied once the in-memory state reflects them.
absl::StatusOr<int64_t> Queues::Append(absl::Span<const ProducerRecord> records) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, OpenTopic());
  LogMoment now;
  const int64_t offset = PartitionOf(*topic, ShareLog::kDeliveries)->TryAppend(records, &now);
  if (offset >= 0) return offset;
  return environment_.appender->AppendProgress(*topic, static_cast<int32_t>(ShareLog::kDeliveries),
                                               records, now);
}

absl::Status Queues::CountDeliveries(const ShareQueue& queue,
                                     const std::vector<ShareRange>& deliveries) {
  const std::string value = EncodeShareRanges(deliveries);
  const ProducerRecord record = {.key = queue.encoded_key, .value = value};
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, Append({&record, 1}));
  shares_.NoteApplied(ShareLog::kDeliveries, offset, 1);
  return absl::OkStatus();
}

absl::Status Queues::AddAccepted(Acknowledgements* accepted, std::vector<WritePart>* parts) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, OpenTopic());
  parts->push_back(accepted->PartFor(PartitionOf(*topic, ShareLog::kAcknowledgements)));
  return absl::OkStatus();
}

void Queues::FinishAccepted(Acknowledgements* accepted, const WritePart& written) {
  accepted->Finish();
  shares_.NoteApplied(ShareLog::kAcknowledgements, written.first_offset, written.records.size());
}

absl::Status Queues::WriteAccepted(std::vector<WritePart> parts, Acknowledgements* accepted) {
  EVENTLOG_RETURN_IF_ERROR(AddAccepted(accepted, &parts));
  EVENTLOG_RETURN_IF_ERROR(
      environment_.appender->WriteParts(&parts, environment_.time->Now(), accepted->need_sync()));
  FinishAccepted(accepted, parts.back());
  return absl::OkStatus();
}

absl::Status Queues::Accept(const HeldRecord& record) {
  Acknowledgements accepted;
  EVENTLOG_RETURN_IF_ERROR(accepted.Add(record).status());
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(record.topic.get()));
  if (accepted.need_sync()) return WriteAccepted({}, &accepted);
  const WritePart part = accepted.PartFor(nullptr);
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, Append(part.records));
  accepted.Finish();
  shares_.NoteApplied(ShareLog::kDeliveries, offset, part.records.size());
  return absl::OkStatus();
}

absl::Status Queues::Release(const HeldRecord& record, const ShareRetries& retries,
                             absl::Duration at_least) {
  Acknowledgements released;
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t deliveries, released.Add(record));
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(record.topic.get()));
  // At least 1, because other values mark a job as held or lost.
  const int64_t not_before_ms =
      std::max<int64_t>(environment_.time->NowMs() + retries.WaitMs(deliveries, at_least), 1);
  return Change(record, {record.offset, record.offset + 1, deliveries, not_before_ms},
                [&] { released.Release(not_before_ms); });
}

absl::Status Queues::GiveBack(const HeldRecord& record, absl::Duration delay) {
  Acknowledgements given_back;
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t deliveries, given_back.Add(record));
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(record.topic.get()));
  const auto undo = [&] { given_back.GiveBack(environment_.time->Now(), delay); };
  if (!Change(record, ShareRange::GivenBack(record.offset, deliveries), undo).ok()) undo();
  return absl::OkStatus();
}

// Another thread may acknowledge the record concurrently. Its change then overrides this one.
absl::Status Queues::Exempt(const HeldRecord& record) {
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t deliveries, ChangeHeld(record, &SharePartition::Exempt));
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(record.topic.get()));
  return Change(record, {record.offset, record.offset + 1, deliveries, ShareRange::kExempt}, [] {});
}

absl::Status Queues::Change(const HeldRecord& record, const ShareRange& change,
                            absl::FunctionRef<void()> apply) {
  const std::string value = EncodeShareRanges({change});
  const ProducerRecord stored = {.key = record.queue->encoded_key, .value = value};
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, Append({&stored, 1}));
  apply();
  shares_.NoteApplied(ShareLog::kDeliveries, offset, 1);
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<TopicState>> Queues::OpenJobIndex(std::string_view group) {
  const std::string name = JobIndexTopicOf(group);
  if (auto index = environment_.topics->Find(name); index.ok()) return index;
  return environment_.topic_manager->OpenTopic(name, LookupTopicOptions());
}

absl::Status Queues::Reject(const HeldRecord& job, const RecordView& record,
                            std::string_view dead_letter_topic, const Rejection& why,
                            Receipt* receipt) {
  Acknowledgements rejected;
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t deliveries, rejected.Add(job));
  const std::string& group = job.queue->key.group;
  DeadLetter dead_letter(record, group, deliveries, why.reason);
  if (!why.details.empty()) dead_letter.Add(DeadLetter::kDetails, why.details);
  const std::string id = JobIdOf(*job.topic, group, record);
  dead_letter.Add(kDeadJobIdHeader, id);
  const ProducerRecord& copy = dead_letter.record();
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(job.topic.get()));
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                            environment_.topic_manager->OpenTopic(dead_letter_topic, {}));
  EVENTLOG_RETURN_IF_ERROR(topic->CheckCopy(copy));
  EVENTLOG_ASSIGN_OR_RETURN(const auto index, OpenJobIndex(group));
  EVENTLOG_RETURN_IF_ERROR(environment_.replicator->AwaitReplicas(*topic));
  const int32_t partition = topic->Route(copy);
  std::vector<WritePart> parts = {
      {.partition = topic->partition(partition), .records = {&copy, 1}, .receipt = receipt}};
  JobIndexEntries entries;
  entries.AddDead(id, record.key(), *topic, partition);
  if (index != topic) parts.push_back({index->partition(0), entries.records()});
  JobOutcomes outcomes(*environment_.topics, group);
  if (outcomes.topic() != nullptr && outcomes.topic() != topic.get()) {
    const std::string_view message = copy.headers.Last(DeadLetter::kMessage).value_or("");
    EVENTLOG_RETURN_IF_ERROR(outcomes.Add(id, JobState::kDead, deliveries, message));
    outcomes.AddParts(&parts);
  }
  EVENTLOG_RETURN_IF_ERROR(WriteAccepted(std::move(parts), &rejected));
  return environment_.replicator->CheckReplicated(*topic);
}

bool Queues::IsBehind(const Checkpoint& checkpoint) const {
  return std::any_of(std::begin(kShareLogs), std::end(kShareLogs), [&](ShareLog log) {
    return shares_.upto(log) < checkpoint.shares_upto[static_cast<std::size_t>(log)];
  });
}

absl::Status Queues::CatchUp() {
  // Every read of a guest calls this, and Find would format an error.
  if (environment_.topics->Peek(kShareStateTopic) == nullptr) return absl::OkStatus();
  const auto topic = environment_.topics->Find(kShareStateTopic);
  if (!topic.ok()) return absl::OkStatus();
  if ((*topic)->partitions().size() != std::size(kShareLogs)) {
    return Corrupt(kShareStateTopic, "wrong number of partitions");
  }
  for (const ShareLog log : kShareLogs) {
    Partition* const partition = PartitionOf(**topic, log).get();
    ReplayedShares replayed = {&shares_, log};
    EVENTLOG_RETURN_IF_ERROR(Replay(partition, partition->high_watermark(), &replayed));
  }
  return absl::OkStatus();
}

absl::Status Queues::Load(Checkpoint* checkpoint, bool* is_ahead) {
  shares_.Start(checkpoint->shares, checkpoint->shares_upto);
  EVENTLOG_RETURN_IF_ERROR(CatchUp());
  // Discard queue progress beyond the end of each partition. The log may have lost records that a
  // group had already finished, and new records will reuse their offsets.
  *is_ahead |= shares_.Finish([this](const ShareStateKey& key) -> std::optional<int64_t> {
    const auto topic = environment_.topics->ById(key.topic_id);
    if (topic == nullptr) return std::nullopt;
    const auto partition = topic->FindPartition(key.partition);
    if (!partition.ok()) return std::nullopt;
    return (*partition)->high_watermark();
  });
  return absl::OkStatus();
}

void Queues::Snapshot(Checkpoint* checkpoint) {
  checkpoint->shares_upto = shares_.Snapshot(&checkpoint->shares);
}

std::vector<LogStart> Queues::Covered(const Checkpoint* checkpoint) const {
  const auto topic = environment_.topics->Find(kShareStateTopic);
  if (!topic.ok()) return {};
  std::vector<LogStart> covered;
  for (const ShareLog log : kShareLogs) {
    const int64_t upto = checkpoint == nullptr
                             ? shares_.upto(log)
                             : checkpoint->shares_upto[static_cast<std::size_t>(log)];
    covered.push_back({PartitionOf(**topic, log), upto});
  }
  return covered;
}

// Makes a checkpoint that supersedes every existing record of __share_group_state. A checkpoint
// supersedes only the records below upto(), and a record that another thread has just written may
// not be applied yet. So repeat until upto() has reached the current end offsets.
absl::Status Queues::MakeCheckpoint() {
  if (environment_.options->memory) return absl::OkStatus();
  const auto topic = environment_.topics->Find(kShareStateTopic);
  if (!topic.ok()) return environment_.checkpointer->Make();  // no state records exist
  const int64_t acknowledged = PartitionOf(**topic, ShareLog::kAcknowledgements)->high_watermark();
  const int64_t delivered = PartitionOf(**topic, ShareLog::kDeliveries)->high_watermark();
  for (bool covered = false; !covered;) {
    covered = shares_.upto(ShareLog::kAcknowledgements) >= acknowledged &&
              shares_.upto(ShareLog::kDeliveries) >= delivered;
    EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->Make());
  }
  return absl::OkStatus();
}

// Replaces the progress of a share group that has no active workers. On error the progress is
// unchanged.
absl::Status Queues::Replace(std::string_view group, const std::vector<ShareSnapshot>& states) {
  const ShortMembership membership(environment_.offsets, group);
  EVENTLOG_RETURN_IF_ERROR(membership.status());
  for (const auto& queue : shares_.QueuesOf(group)) {
    MutexLock lock(&queue->mutex);
    if (!queue->records.has_holders()) continue;
    return MakeError(
        ErrorReason::kGroupActive,
        fmt::format("cannot change group {}: workers still hold some of its records", group));
  }
  return environment_.replicator->Replicate(EncodeChange(states), [&] { return Apply(states); });
}

absl::Status Queues::Apply(const std::vector<ShareSnapshot>& states) {
  std::vector<std::pair<std::shared_ptr<ShareQueue>, SharePartition>> changed;
  for (const ShareSnapshot& state : states) {
    changed.emplace_back(shares_.Open(state.key), SharePartition());
    changed.back().second.Restore(state.unfinished);
  }
  const auto swap = [&changed] {
    for (auto& [queue, state] : changed) {
      MutexLock lock(&queue->mutex);
      std::swap(queue->records, state);
    }
  };
  swap();
  absl::Status stored = MakeCheckpoint();
  if (!stored.ok()) swap();
  changed.clear();  // drop the references, so that ForgetUntouched can remove the queues
  for (const ShareSnapshot& state : states) shares_.ForgetUntouched(state.key.group);
  return stored;
}

absl::Status Queues::Reset(std::string_view group, absl::Span<const TopicPartitionOffset> offsets) {
  std::vector<ShareSnapshot> states;
  for (const TopicPartitionOffset& offset : offsets) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.topics->Find(offset.topic));
    SharePartition state;
    state.Skip(0, offset.offset);
    states.push_back({{std::string(group), topic->id(), offset.partition}, state.Unfinished()});
  }
  return Replace(group, states);
}

absl::Status Queues::Delete(std::string_view group) {
  std::vector<ShareSnapshot> states;
  for (const auto& queue : shares_.QueuesOf(group)) {
    states.push_back({queue->key, SharePartition().Unfinished()});
  }
  EVENTLOG_RETURN_IF_ERROR(Replace(group, states));
  shares_.ForgetDeleted(group);
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
