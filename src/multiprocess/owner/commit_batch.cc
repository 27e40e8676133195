#include "multiprocess/owner/commit_batch.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "multiprocess/owner/admin_requests.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

absl::Status NoRoomForReceipt() {
  return absl::InvalidArgumentError("the guest's receipt page is too small for its request");
}

}  // namespace

// Validates the records again in the owner. The guest validated them against its own size limits
// and a topic config that may be out of date.
absl::StatusOr<std::shared_ptr<TopicState>> CommitBatch::Check(AppendRecords::Part* part,
                                                               CallCheck* call) const {
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine_->topics().Find(part->topic.name, part->topic.id));
  EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(part->topic.name));
  EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(part->partition).status());
  if (part->records.empty()) return absl::InvalidArgumentError("the append request has no records");
  CallCheck with_part = *call;
  EVENTLOG_RETURN_IF_ERROR(
      with_part.Add(absl::MakeSpan(part->records), [&](ProducerRecord& record) {
        const bool is_named = std::exchange(record.partition, part->partition) != kAnyPartition;
        absl::Status valid = topic->Check(record);
        if (!is_named)
          record.partition = kAnyPartition;  // matters to expected_version: see KeySearch
        return valid;
      }));
  *call = with_part;
  return topic;
}

// The guest may have read a change of the topic that this process has not applied yet. Waiting for
// it means waiting for an fsync, so do it only if the result may differ.
absl::StatusOr<std::shared_ptr<TopicState>> CommitBatch::CheckLatest(AppendRecords::Part* part,
                                                                     CallCheck* call) const {
  if (std::none_of(part->records.begin(), part->records.end(), HasExpectation)) {
    if (auto topic = Check(part, call); topic.ok()) return topic;
  }
  engine_->topic_manager()->unpublished()->Await(part->topic.name);
  return Check(part, call);
}

bool CommitBatch::NeedsNoSync(const AppendRecords& request, const Engine& engine) {
  return std::all_of(request.parts.begin(), request.parts.end(), [&](const auto& part) {
    const std::shared_ptr<TopicState> topic = engine.topics().Peek(part.topic.name);
    return topic != nullptr && !topic->NeedsSync();
  });
}

void CommitBatch::Add(AppendRecords* request, const ReceiptPage& page, Respond respond) {
  if (request->parts.size() > page.room()) return respond({NoRoomForReceipt()});
  Appending appending = {std::make_shared<Receipt>(page), std::move(respond)};
  std::vector<absl::Status>& results = appending.response.parts;
  absl::InlinedVector<std::shared_ptr<TopicState>, 1> topics;
  CallCheck call(engine_->options().max_write_bytes, "the owner's max_write_bytes");
  for (AppendRecords::Part& part : request->parts) {
    auto topic = CheckLatest(&part, &call);
    results.push_back(topic.status());
    if (topic.ok()) topics.push_back(*std::move(topic));
  }
  if (topics.size() < results.size()) return appending.respond(appending.response);
  const LogMoment now = {request->wall_ms, engine_->log_time().NowMs()};
  appending.parts.resize(topics.size());
  bool waits = false;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const AppendRecords::Part& part = request->parts[i];
    const std::shared_ptr<Partition>& partition = topics[i]->partition(part.partition);
    auto appended = engine_->appender().BeginAppend(*topics[i], part.partition, part.records, now,
                                                    appending.receipt.get());
    results[i] = appended.status();
    if (!appended.ok()) continue;
    waits = waits || !partition->IsAcknowledged(*appended);
    appending.parts[i] = PendingAppend{partition, *std::move(appended)};
  }
  if (waits) return appends_.push_back(std::move(appending));
  appending.respond(appending.response);
  for (const auto& part : appending.parts) {
    if (part.has_value()) WriteClosed(part->partition.get());
  }
}

void CommitBatch::FinishAppends() {
  std::vector<PendingAppend> pending;
  for (const Appending& appending : appends_) {
    for (const auto& part : appending.parts) {
      if (part.has_value()) pending.push_back(*part);
    }
  }
  const absl::Status resolved = AwaitResolved(engine_->journal(), pending);
  for (Appending& appending : appends_) {
    for (std::size_t i = 0; i < appending.parts.size(); ++i) {
      const std::optional<PendingAppend>& part = appending.parts[i];
      if (part.has_value()) appending.response.parts[i] = part->Outcome(resolved);
    }
    appending.receipt.reset();  // the guest may now reuse its receipt page
    appending.respond(appending.response);
  }
  if (resolved.ok()) WriteClosedBatches(pending);
}

absl::Status CommitBatch::AddElement(const WriteElements::Element& element,
                                     WriteBatchState* batch) const {
  UnpublishedTopics* const unpublished = engine_->topic_manager()->unpublished();
  const auto find = [this, unpublished](const TopicRef& topic) {
    unpublished->Await(topic.name);
    return engine_->topics().Find(topic.name, topic.id);
  };
  if (const auto* const record = std::get_if<WriteElements::Record>(&element)) {
    EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(record->topic.name));
    EVENTLOG_ASSIGN_OR_RETURN(auto topic, find(record->topic));
    batch->Append(std::move(topic), record->record);
  } else if (const auto* const commit = std::get_if<WriteElements::Commit>(&element)) {
    unpublished->Await(commit->offset.topic);
    batch->CommitOffsets(commit->group, {&commit->offset, 1});
  } else if (const auto* const version = std::get_if<WriteElements::Version>(&element)) {
    EVENTLOG_ASSIGN_OR_RETURN(auto topic, find(version->topic));
    batch->ExpectVersion(std::move(topic), version->key, version->version);
  } else if (const auto* const managed = std::get_if<WriteElements::Managed>(&element)) {
    EVENTLOG_ASSIGN_OR_RETURN(auto topic, find(managed->topic));
    if (!topic->is_managed()) return absl::InvalidArgumentError("the topic is not managed");
    batch->BeginManaged(std::move(topic), managed->condition);
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(HeldRecord job, FindJob(std::get<JobRef>(element), engine_));
    batch->Accept(std::move(job));
  }
  return absl::OkStatus();
}

absl::Status CommitBatch::Prepare(const WriteElements& request, std::size_t room,
                                  Writing* writing) const {
  if (request.elements.empty())
    return absl::InvalidArgumentError("the write request has no elements");
  for (std::size_t i = 0; i < request.elements.size(); ++i) {
    const absl::Status added = AddElement(request.elements[i], &writing->batch);
    if (!added.ok()) return WithFailedIndex(added, i);
  }
  for (const auto& member : request.fencing.members) writing->batch.ExpectMembership(member);
  for (const auto& [name, id] : request.fencing.topics) {
    EVENTLOG_RETURN_IF_ERROR(engine_->topics().Find(name, id).status());
  }
  BatchWrite& write =
      writing->write.emplace(engine_->local_mutations().write_environment(), writing->batch);
  EVENTLOG_RETURN_IF_ERROR(write.Prepare());
  if (write.parts().size() > room) return NoRoomForReceipt();
  write.SetGuest(writing->receipt.get(), request.wall_ms);
  return absl::OkStatus();
}

void CommitBatch::Add(const WriteElements& request, const ReceiptPage& page, Respond respond) {
  Writing& writing = writes_.emplace_back();
  writing.receipt = std::make_shared<Receipt>(page);
  absl::Status prepared = Prepare(request, page.room(), &writing);
  if (prepared.ok()) {
    writing.respond = std::move(respond);
    return;
  }
  writes_.pop_back();
  respond({std::move(prepared)});
}

void CommitBatch::FinishWrites() {
  std::vector<BatchWrite*> writes;
  for (Writing& writing : writes_) writes.push_back(&*writing.write);
  for (absl::Status& result : BatchWrite::RunTogether(writes)) {
    if (result.ok()) result = writes_.front().write->Finish(nullptr);
    const Respond respond = std::move(writes_.front().respond);
    // Destroy the write before responding. If it failed, the guest can then acknowledge its jobs
    // again.
    writes_.pop_front();
    respond({std::move(result)});
  }
}

// Finish the atomic writes before the appends. The journal group of a write also includes earlier
// appends to the same partitions, so they need no fsync of their own.
void CommitBatch::Finish() {
  if (!writes_.empty()) FinishWrites();
  if (!appends_.empty()) FinishAppends();
  appends_.clear();
}

}  // namespace eventlog::inline v1::internal::multiprocess
