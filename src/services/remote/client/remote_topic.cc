#include "remote/client/remote_topic.h"

#include <utility>

#include "remote/client/remote_job_queue.h"

namespace eventlog::inline v1::remote {

absl::StatusOr<WriteElements> ElementsFor(const Link& link,
                                          const internal::WriteBatchState* batch) {
  if (batch == nullptr) return WriteElements();
  return ElementsOf(*batch, [&link](const auto& state) -> absl::StatusOr<TopicRef> {
    EVENTLOG_ASSIGN_OR_RETURN(const RemoteTopic* const topic, RemoteTopic::Of(state, link));
    return topic->ref();
  });
}

void RecordAccepted(Link* link, const WriteElements& write, const absl::Status& result) {
  if (!result.ok()) return;
  for (const JobRef& job : write.jobs()) link->handles().ForgetJob(job);
}

RemoteTopic::RemoteTopic(std::shared_ptr<Link> link, const TopicFacts& facts,
                         std::function<internal::WorkRunner*()> work_runner)
    : link_(std::move(link)),
      ref_(facts.ref),
      topic_id_(facts.topic_id),
      work_runner_(std::move(work_runner)),
      partitions_(facts.partitions),
      key_rules_(facts.key_rules) {}

absl::StatusOr<RemoteTopic*> RemoteTopic::Of(const std::shared_ptr<internal::TopicState>& topic,
                                             const Link& link) {
  auto* const found = static_cast<RemoteTopic*>(internal::RemoteOf(topic));
  if (found != nullptr && found->link_.get() == &link) return found;
  return internal::MakeError(ErrorReason::kWrongLog, "the topic does not belong to this log");
}

void RemoteTopic::Update(const TopicFacts& facts) const {
  partitions_.store(facts.partitions);
  key_rules_.store(facts.key_rules);
}

absl::Status RemoteTopic::Refresh() const {
  EVENTLOG_ASSIGN_OR_RETURN(const TopicFacts facts, Call<calls::RefreshTopic>());
  Update(facts);
  return absl::OkStatus();
}

absl::Status RemoteTopic::Check(const ProducerRecord& record) const {
  const auto check = [&] {
    return internal::CheckRecord(
        record, {partitions_.load(), link_->facts().max_record_bytes, key_rules_.load()});
  };
  if (!is_deleted() && check().ok()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(Refresh());
  return check();
}

int32_t RemoteTopic::partitions() const {
  // Without a server, the last known number is the best there is.
  if (link_->Check().ok() && link_->AwaitSession(MonotonicNow()).value_or(false))
    Refresh().IgnoreError();
  return partitions_.load();
}

absl::StatusOr<RecordMetadata> RemoteTopic::Append(const ProducerRecord& record) {
  return Call<calls::Append>(record);
}

absl::Status RemoteTopic::AppendAll(absl::Span<const ProducerRecord> records,
                                    std::vector<RecordMetadata>* metadata) {
  EVENTLOG_ASSIGN_OR_RETURN(auto stored,
                            Call<calls::AppendAll>(std::vector(records.begin(), records.end())));
  if (metadata != nullptr) *metadata = std::move(stored);
  return absl::OkStatus();
}

absl::StatusOr<Record> RemoteTopic::Latest(BytesView key) { return Call<calls::Latest>(key); }

absl::Status RemoteTopic::History(BytesView key, int64_t from, ConsumerRecords* records) {
  EVENTLOG_ASSIGN_OR_RETURN(RecordRuns runs, Call<calls::History>(key, from));
  EVENTLOG_RETURN_IF_ERROR(Fill(std::move(runs), records));
  internal::ConsumerRecordsAccess::FinishHistory(records);
  return absl::OkStatus();
}

absl::StatusOr<Watermarks> RemoteTopic::GetWatermarks(int32_t partition) {
  return Call<calls::GetWatermarks>(partition);
}

absl::StatusOr<std::vector<TopicPartitionOffset>> RemoteTopic::ListOffsets(const OffsetSpec& spec) {
  return Call<calls::ListOffsets>(spec);
}

absl::Status RemoteTopic::DeleteRecords(int32_t partition, int64_t offset) {
  return Call<calls::DeleteRecords>(partition, offset);
}

absl::Status RemoteTopic::Compact() { return Call<calls::Compact>(); }

absl::StatusOr<std::shared_ptr<const internal::JobQueueState>> RemoteTopic::OpenJobQueue(
    std::string_view group) {
  EVENTLOG_RETURN_IF_ERROR(Call<calls::OpenJobQueue>(group));
  return NewRemoteJobQueue(link_, ref_, topic_id_, group);
}

absl::Status RemoteTopic::Read(ManagedRead* read, ConsumerRecords* records) {
  EVENTLOG_ASSIGN_OR_RETURN(
      SelectedRecords selected,
      Call<calls::ReadManaged>(std::vector(read->any.begin(), read->any.end()), read->begin,
                               read->end, read->max_records, read->backwards));
  read->begin = selected.begin;
  read->end = selected.end;
  return Fill(std::move(selected.records), records);
}

absl::StatusOr<int64_t> RemoteTopic::Write(const ManagedWrite& write) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const WriteElements with,
      ElementsFor(*link_, write.with == nullptr
                              ? nullptr
                              : internal::HandleAccess::State(*write.with).get()));
  return link_->CallAndRecord<calls::WriteManaged>(
      [&](const auto& result) { RecordAccepted(link_.get(), with, result.status()); }, ref_,
      std::vector(write.records.begin(), write.records.end()),
      std::vector(write.unless.begin(), write.unless.end()), write.from, with);
}

absl::Status RemoteTopic::CheckErasable() { return Call<calls::CheckErasable>(); }

absl::Status RemoteTopic::Erase(absl::Span<const int64_t> offsets) {
  return Call<calls::EraseManaged>(std::vector(offsets.begin(), offsets.end()));
}

}  // namespace eventlog::inline v1::remote
