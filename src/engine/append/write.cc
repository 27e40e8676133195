// All records of a write are stored in one journal group, which makes the write atomic.
#include "engine/append/write.h"

#include <memory>

#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "partition/atomic_write.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal {

absl::Status BatchWrite::AddRecords() {
  views_.reserve(batch_.records().size());
  for (const auto& entry : batch_.records()) {
    const ProducerRecord& record = views_.emplace_back(batch_.View(entry));
    absl::Status refused = environment_.topics->CheckContains(entry.topic.get());
    if (refused.ok()) {
      refused = entry.is_managed ? entry.topic->CheckManaged(record) : entry.topic->Check(record);
    }
    if (refused.ok()) refused = environment_.replicator->AwaitReplicas(*entry.topic);
    if (!refused.ok()) return WithFailedIndex(refused, entry.element);
    records_.Add(*entry.topic, entry.topic->Route(record), record, entry.element);
    sync_ = sync_ || entry.topic->NeedsSync();
  }
  return absl::OkStatus();
}

absl::Status BatchWrite::AddExpectedVersions() {
  for (const auto& entry : batch_.versions()) {
    const BytesView key = batch_.KeyOf(entry);
    absl::Status checked = environment_.topics->CheckContains(entry.topic.get());
    if (checked.ok()) {
      checked = entry.topic->Check({.key = key, .expected_version = entry.version});
    }
    if (!checked.ok()) return WithFailedIndex(checked, entry.element);
    if (entry.version == kAnyOffset) continue;
    expectations_.AddVersion(*entry.topic, key, entry.version, entry.element, &parts_);
  }
  if (const auto& managed = batch_.managed()) {
    expectations_.SetManaged(*managed->topic, &managed->condition, managed->element);
  }
  return absl::OkStatus();
}

absl::Status BatchWrite::Admit(const ConsumerGroupMetadata& member) {
  if (!Fences::AppliesTo(member)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(admissions_.emplace_back(),
                            environment_.groups->memberships()->fences()->Admit(member));
  return absl::OkStatus();
}

absl::Status BatchWrite::AddCommit(const WriteBatchState::CommitEntry& entry) {
  const TopicPartitionOffset& offset = entry.offset;
  EVENTLOG_RETURN_IF_ERROR(environment_.queues->groups()->CheckHasOffsets(entry.group.group));
  EVENTLOG_RETURN_IF_ERROR(environment_.groups->memberships()->CheckOwner(
      entry.group, {offset.topic, offset.partition}));
  EVENTLOG_RETURN_IF_ERROR(Admit(entry.group));
  const int32_t topic_id =
      environment_.groups->memberships()->TopicReadBy(entry.group, offset.topic);
  if (topic_id != 0)
    EVENTLOG_RETURN_IF_ERROR(environment_.topics->Find(offset.topic, topic_id).status());
  if (entry.group.member_id.empty()) environment_.groups->store()->NoteUseBy(entry.group.group);
  environment_.groups->VoidMembers(entry.group.group, &commits_);
  return commits_.Add(entry.group.group, offset, now_.wall_ms,
                      environment_.options->max_record_bytes);
}

absl::Status BatchWrite::Prepare() {
  EVENTLOG_RETURN_IF_ERROR(batch_.CheckSize(*environment_.options));
  if (!batch_.members().empty() || !batch_.commits().empty()) {
    EVENTLOG_RETURN_IF_ERROR(environment_.replicator->CheckLeads());
  }
  for (const ConsumerGroupMetadata& member : batch_.members()) {
    EVENTLOG_RETURN_IF_ERROR(environment_.groups->memberships()->CheckMember(member));
    EVENTLOG_RETURN_IF_ERROR(Admit(member));
  }
  EVENTLOG_RETURN_IF_ERROR(AddRecords());
  std::vector<TopicPartitionOffset> offsets;
  now_ = environment_.time->Now();
  for (const auto& entry : batch_.commits()) {
    absl::Status added = AddCommit(entry);
    if (!added.ok()) return WithFailedIndex(added, entry.element);
    offsets.push_back(entry.offset);
  }
  for (const auto& entry : batch_.accepts()) {
    absl::Status added = accepted_.Add(entry.record).status();
    if (added.ok()) added = environment_.topics->CheckContains(entry.record.topic.get());
    if (!added.ok()) return WithFailedIndex(added, entry.element);
  }
  parts_ = records_.Parts();
  records_.AddTo(&expectations_, parts_);
  EVENTLOG_RETURN_IF_ERROR(AddExpectedVersions());
  commits_at_ = parts_.size();
  if (!offsets.empty()) {
    sync_ = sync_ || environment_.groups->NeedsSync(offsets);
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.groups->OpenTopic());
    parts_.push_back(commits_.PartFor(topic->partition(0)));
  }
  if (accepted_.empty()) return absl::OkStatus();
  sync_ = sync_ || accepted_.need_sync();
  return environment_.queues->AddAccepted(&accepted_, &parts_);
}

void BatchWrite::SetGuest(Receipt* receipt, int64_t wall_ms) {
  for (WritePart& part : parts_) part.receipt = receipt;
  now_.wall_ms = wall_ms;
}

std::vector<absl::Status> BatchWrite::RunTogether(absl::Span<BatchWrite* const> writes) {
  // A null entry means that the write runs separately.
  std::vector<std::shared_ptr<AtomicWrite>> begun(writes.size());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const BatchWrite& write = *writes[i];
    if (writes.size() == 1 || write.parts_.empty() ||
        !write.environment_.appender->EnsureSpaceFor(write.parts_).ok())
      continue;
    auto conditions = write.expectations_.Conditions();
    if (!conditions.ok()) continue;
    begun[i] = NewAtomicWrite(write.parts_, write.now_, write.sync_, *conditions);
  }
  std::vector<std::shared_ptr<AtomicWrite>> together = begun;
  std::erase(together, nullptr);
  if (!together.empty())
    AtomicWrite::RunTogether(together, writes.front()->environment_.storage->journal());
  std::vector<absl::Status> results;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    BatchWrite* const write = writes[i];
    absl::Status result;
    if (begun[i] != nullptr) result = begun[i]->Run(write->environment_.storage->journal());
    // Aborted means that another write, possibly in this same group commit, has changed something
    // that this write's preconditions depend on. Run it again by itself, which rechecks them.
    // After a full disk, it may be entitled to the reserve.
    const bool runs_alone = begun[i] == nullptr || absl::IsAborted(result) || IsDiskFull(result);
    if (IsDiskFull(result) && write->parts_.front().receipt != nullptr) {
      write->parts_.front().receipt->Clear();
    }
    if (!runs_alone) write->parts_ = begun[i]->parts();
    results.push_back(runs_alone ? write->Run() : result);
  }
  return results;
}

absl::Status BatchWrite::Finish(std::vector<RecordMetadata>* metadata) {
  if (!accepted_.empty()) environment_.queues->FinishAccepted(&accepted_, parts_.back());
  if (!commits_.empty()) commits_.ApplyTo(environment_.groups->store(), parts_[commits_at_]);
  if (metadata != nullptr) *metadata = records_.Metadata(parts_, now_);
  for (const auto& entry : batch_.records()) {
    EVENTLOG_RETURN_IF_ERROR(environment_.replicator->CheckReplicated(*entry.topic));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
