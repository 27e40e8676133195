#include "multiprocess/guest/remote_owner.h"

#include <algorithm>
#include <limits>
#include <map>
#include <numeric>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "engine/append/write_batch_state.h"
#include "engine/send/sender.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "io/directory_lock.h"
#include "multiprocess/guest/guest_worker.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

absl::Status MayBeStored(std::string_view why) {
  return MakeError(
      ErrorReason::kTimedOut,
      fmt::format("the owner of the log has exited, and the change may have been made: {}", why));
}
absl::Status DeletedSince() {
  return MayBeStored("the offsets that would confirm it have since been deleted");
}

// Returns the index of this part's receipt, or receipts.size() if it has none.
std::size_t FindReceipt(const std::vector<ReceiptPart>& receipts, const GuestPart& part) {
  const auto found = std::find_if(receipts.begin(), receipts.end(), [&](const ReceiptPart& each) {
    return each.topic_id == part.topic->id() && each.partition == part.partition;
  });
  return static_cast<std::size_t>(found - receipts.begin());
}

void AddOffsets(const ReceiptPart& receipt, int32_t count, GuestPart* part) {
  for (int32_t i = 0; i < count && part->offsets.size() < part->records.size(); ++i) {
    part->offsets.push_back(receipt.first_offset + i);
  }
}

// Copies the offsets and errors from the owner's reply into `asked`, the parts of the request in
// the order in which they were sent.
absl::Status TakeResponse(const Reply& reply, absl::Span<GuestPart* const> asked) {
  EVENTLOG_RETURN_IF_ERROR(reply.response->status);
  const std::vector<absl::Status>& results = reply.response->parts;
  const auto is_wrong = [] {
    return absl::InternalError("the owner's response does not cover all appended records");
  };
  if (results.size() != asked.size()) return is_wrong();
  bool has_error = false;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    const std::size_t at = FindReceipt(reply.parts, *asked[i]);
    // On a full disk, a prefix of the records may still have been stored.
    if (at < reply.parts.size() && (results[i].ok() || IsDiskFull(results[i]))) {
      AddOffsets(reply.parts[at], reply.parts[at].records, asked[i]);
    }
    asked[i]->status = results[i];
    has_error = has_error || !results[i].ok();
  }
  const auto is_whole = [](const GuestPart* part) {
    return part->offsets.size() == part->records.size();
  };
  return has_error || std::all_of(asked.begin(), asked.end(), is_whole) ? absl::OkStatus()
                                                                        : is_wrong();
}

// Whether the request deletes a topic or a group. If such a request is retried and fails with
// NotFound, the first attempt has succeeded.
bool IsDeletion(const Request& request) {
  return std::holds_alternative<multiprocess::DeleteTopic>(request) ||
         std::holds_alternative<multiprocess::DeleteGroup>(request);
}

}  // namespace

absl::StatusOr<std::vector<int32_t>> RemoteOwner::Count(const std::vector<ReceiptPart>& parts,
                                                        OwnerLink::Wait* wait) {
  while (!parts.empty()) {
    absl::StatusOr<Reply> reply = link_->Ask(CountStored{parts}, 0, wait);
    if (reply.ok() && !reply->response.has_value()) continue;
    const absl::Status status = reply.ok() ? reply->response->status : reply.status();
    if (status.ok() && reply->response->stored.size() == parts.size())
      return reply->response->stored;
    // Remove the suffix "; nothing was changed" or similar from the message. It describes the
    // CountStored query, not the original change.
    return MayBeStored(ToStd(status.message()).substr(0, status.message().find(';')));
  }
  return std::vector<int32_t>();
}

absl::Status RemoteOwner::AppendParts(absl::Span<GuestPart> parts, int64_t wall_ms) {
  OwnerLink::Wait wait(link_, WaitPolicy::kForCall);
  for (;;) {
    Request request = AppendRecords{wall_ms};
    std::vector<GuestPart*> asked;
    for (GuestPart& part : parts) {
      const auto left = part.records.subspan(part.offsets.size());
      if (left.empty() || !part.status.ok()) continue;
      asked.push_back(&part);
      std::get<AppendRecords>(request).parts.push_back(
          {RefOfTopic(*part.topic), part.partition, {left.begin(), left.end()}});
    }
    if (asked.empty()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const Reply reply, link_->Ask(request, asked.size(), &wait));
    if (reply.response.has_value()) return TakeResponse(reply, asked);
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int32_t> stored, Count(reply.parts, &wait));
    for (GuestPart* const part : asked) {
      const std::size_t at = FindReceipt(reply.parts, *part);
      if (at == reply.parts.size()) continue;
      if (stored[at] == CountStored::kUnknown) part->status = DeletedSince();
      AddOffsets(reply.parts[at], stored[at], part);
    }
    const bool has_any = std::any_of(stored.begin(), stored.end(), [](int32_t n) { return n > 0; });
    if (reply.has_begun && !has_any) EVENTLOG_RETURN_IF_ERROR(wait.NoteOwnerEnded());
  }
}

absl::StatusOr<int64_t> RemoteOwner::Append(const TopicState& topic, int32_t partition,
                                            const ProducerRecord& record, const LogMoment& now) {
  EVENTLOG_RETURN_IF_ERROR(topic.CheckNotDeleted());
  GuestPart part = {&topic, partition, {&record, 1}};
  EVENTLOG_RETURN_IF_ERROR(AppendParts({&part, 1}, now.wall_ms));
  EVENTLOG_RETURN_IF_ERROR(part.status);
  return part.offsets.front();
}

absl::Status RemoteOwner::AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                                    absl::Span<const ProducerRecord> records, const LogMoment& now,
                                    std::vector<RecordMetadata>* metadata) {
  const int64_t wall_ms = now.wall_ms;
  // Send records with preconditions as one atomic write. If a failover interrupted a plain append
  // partway, the records already stored could make the preconditions of the remaining ones fail on
  // retry.
  if (records.size() > 1 && std::any_of(records.begin(), records.end(), HasExpectation)) {
    GuestWrite write(wall_ms, records.size());
    for (std::size_t i = 0; i < records.size(); ++i) {
      write.SetRecord(i, topic, records[i], partitions[i]);
    }
    return SendWrite(&write, metadata, WaitPolicy::kForCall);
  }
  std::vector<std::size_t> order(records.size());
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(),
                   [&](std::size_t a, std::size_t b) { return partitions[a] < partitions[b]; });
  std::vector<ProducerRecord> sorted;
  sorted.reserve(records.size());
  std::vector<GuestPart> parts;
  for (const std::size_t i : order) {
    const ProducerRecord* const record = &sorted.emplace_back(records[i]);
    if (parts.empty() || parts.back().partition != partitions[i]) {
      parts.push_back({&topic, partitions[i], {record, 0}});
    }
    parts.back().records = {parts.back().records.data(), parts.back().records.size() + 1};
  }
  EVENTLOG_RETURN_IF_ERROR(AppendParts(absl::MakeSpan(parts), wall_ms));
  std::vector<RecordMetadata> stored(records.size());
  for (const GuestPart& part : parts) {
    const auto first = static_cast<std::size_t>(part.records.data() - sorted.data());
    const std::size_t invalid =
        part.offsets.size() + FailedIndex(part.status).value_or(records.size());
    if (invalid < part.records.size()) return WithFailedIndex(part.status, order[first + invalid]);
    EVENTLOG_RETURN_IF_ERROR(part.status);
    for (std::size_t i = 0; i < part.offsets.size(); ++i) {
      stored[order[first + i]] =
          MetadataOf(part.records[i], part.partition, part.offsets[i], wall_ms);
    }
  }
  if (metadata != nullptr) *metadata = std::move(stored);
  return absl::OkStatus();
}

absl::StatusOr<Reply> RemoteOwner::Change(const Request& request) {
  return Change(request, OwnerLink::SendAsIs, /*parts=*/1, WaitPolicy::kForCall);
}

absl::StatusOr<Reply> RemoteOwner::Change(const Request& request, OwnerLink::Prepare prepare,
                                          std::size_t parts, WaitPolicy wait_policy) {
  OwnerLink::Wait wait(link_, wait_policy);
  for (bool is_repeated = false;;) {
    EVENTLOG_ASSIGN_OR_RETURN(Reply reply, link_->Ask(request, parts, &wait, prepare));
    if (reply.response.has_value()) {
      const absl::Status& status = reply.response->status;
      if (status.ok() || (is_repeated && IsDeletion(request) && absl::IsNotFound(status))) {
        return reply;
      }
      return status;
    }
    if (!reply.has_begun) continue;
    is_repeated = true;
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int32_t> stored, Count(reply.parts, &wait));
    // The change is atomic, so one stored part proves that all are stored.
    const int32_t most = stored.empty() ? 0 : *std::max_element(stored.begin(), stored.end());
    if (most == CountStored::kUnknown) return DeletedSince();
    if (most > 0) {
      reply.response.emplace();
      return reply;
    }
    EVENTLOG_RETURN_IF_ERROR(wait.NoteOwnerEnded());
  }
}

absl::StatusOr<JobRef> RemoteOwner::RefOf(const HeldRecord& job) const {
  if (job.queue == nullptr) return Acknowledgements().Add(job).status();  // the job is not held
  EVENTLOG_RETURN_IF_ERROR(engine_->topics().CheckContains(job.topic.get()));
  const ShareStateKey& key = job.queue->key;
  return JobRef{key.group, RefOfTopic(*job.topic), key.partition, job.offset, job.holder};
}

absl::StatusOr<GuestWrite> RemoteOwner::ElementsOf(const WriteBatchState& batch) {
  EVENTLOG_RETURN_IF_ERROR(batch.CheckSize(engine_->options()));
  GuestWrite write(engine_->log_time().Now().wall_ms, batch.size());
  for (const auto& entry : batch.records()) {
    const ProducerRecord record = batch.View(entry);
    absl::Status refused = engine_->topics().CheckContains(entry.topic.get());
    if (refused.ok()) {
      refused =
          entry.is_managed ? entry.topic->CheckManaged(record) : entry.topic->CheckLatest(record);
    }
    if (!refused.ok()) return WithFailedIndex(refused, entry.element);
    write.SetRecord(entry.element, *entry.topic, record, entry.topic->Route(record));
  }
  WriteElements::Fencing fencing = {batch.members()};
  for (const auto& entry : batch.commits()) {
    write.Set(entry.element, WriteElements::Commit{entry.group, entry.offset});
    const int32_t topic_id = engine_->memberships()->TopicReadBy(entry.group, entry.offset.topic);
    if (topic_id != 0) fencing.topics.push_back({entry.offset.topic, topic_id});
  }
  for (const auto& entry : batch.versions()) {
    const absl::Status refused = engine_->topics().CheckContains(entry.topic.get());
    if (!refused.ok()) return WithFailedIndex(refused, entry.element);
    write.Set(entry.element,
              WriteElements::Version{RefOfTopic(*entry.topic), batch.KeyOf(entry), entry.version});
  }
  for (const auto& entry : batch.accepts()) {
    absl::StatusOr<JobRef> job = RefOf(entry.record);
    if (!job.ok()) return WithFailedIndex(job.status(), entry.element);
    write.Set(entry.element, *std::move(job));
  }
  if (const auto& managed = batch.managed()) {
    write.Set(managed->element,
              WriteElements::Managed{RefOfTopic(*managed->topic), managed->condition});
  }
  write.SetFencing(std::move(fencing));
  return write;
}

absl::Status RemoteOwner::Write(const WriteBatchState& batch,
                                std::vector<RecordMetadata>* metadata) {
  if (batch.size() == 0) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(GuestWrite write, ElementsOf(batch));
  return SendWrite(&write, metadata, WaitPolicy::kForCall);
}

absl::Status RemoteOwner::SendWrite(GuestWrite* write, std::vector<RecordMetadata>* metadata,
                                    WaitPolicy wait_policy) {
  constexpr std::size_t kOwnParts = 2;  // for the offset commits and the accepted jobs
  const auto& [wall_ms, elements, fencing] = std::get<WriteElements>(write->request());
  std::map<std::pair<int32_t, int32_t>, int64_t> next_offsets;  // by topic id and partition
  for (const WriteElements::Element& element : elements) {
    const auto* const record = std::get_if<WriteElements::Record>(&element);
    if (record != nullptr) next_offsets[{record->topic.id, record->record.partition}] = 0;
  }
  const auto prepare = [&] { return write->CheckNotRevoked(*engine_->memberships()->fences()); };
  const absl::StatusOr<Reply> reply =
      Change(write->request(), prepare, next_offsets.size() + kOwnParts, wait_policy);
  if (!reply.ok()) return write->WithCallerIndex(reply.status());
  for (const ReceiptPart& part : reply->parts) {
    next_offsets[{part.topic_id, part.partition}] = part.first_offset;
  }
  for (const WriteElements::Element& element : elements) {
    if (const auto* const job = std::get_if<JobRef>(&element)) consumers_->jobs()->Forget(*job);
    const auto* const record = std::get_if<WriteElements::Record>(&element);
    if (record == nullptr || metadata == nullptr) continue;
    const int32_t partition = record->record.partition;
    metadata->push_back(MetadataOf(record->record, partition,
                                   next_offsets[{record->topic.id, partition}]++, wall_ms));
  }
  return absl::OkStatus();
}

// --- Topics

absl::StatusOr<TopicRef> RemoteOwner::FindTopic(std::string_view name) {
  EVENTLOG_RETURN_IF_ERROR(engine_->RefreshTopics());
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topics().Find(name));
  return RefOfTopic(*topic);
}

absl::StatusOr<std::shared_ptr<TopicState>> RemoteOwner::OpenTopic(std::string_view name,
                                                                   const TopicOptions& options,
                                                                   bool must_be_new) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  EVENTLOG_RETURN_IF_ERROR(ConfigFromOptions(options).status());
  EVENTLOG_RETURN_IF_ERROR(engine_->RefreshTopics());
  if (auto known = engine_->topics().Find(name); known.ok() && !must_be_new) {
    EVENTLOG_RETURN_IF_ERROR(Annotate(CheckCompatible((*known)->config(), options),
                                      "existing topic " + std::string(name)));
    return known;
  }
  const multiprocess::OpenTopic request = {std::string(name), options, must_be_new,
                                           Uuid::Generate(engine_->options().random)};
  EVENTLOG_RETURN_IF_ERROR(Change(request).status());
  EVENTLOG_RETURN_IF_ERROR(engine_->RefreshTopics());
  return engine_->topics().Find(name);
}

absl::Status RemoteOwner::AlterTopic(std::string_view name, const TopicOptions& options,
                                     const AlterTopicOptions& how) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicRef topic, FindTopic(name));
  EVENTLOG_RETURN_IF_ERROR(Change(multiprocess::AlterTopic{topic, options, how.force}).status());
  return engine_->RefreshTopics();
}

absl::Status RemoteOwner::DeleteTopic(std::string_view name) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  const absl::StatusOr<TopicRef> topic = FindTopic(name);
  if (!topic.ok() && !absl::IsNotFound(topic.status())) return topic.status();
  // The request is sent for a missing topic too, so that the owner completes an interrupted
  // erasure. Its ID then matches no topic, in case another process has just created one with this
  // name.
  const TopicRef missing = {std::string(name), std::numeric_limits<int32_t>::max()};
  const absl::Status deleted =
      ReportEvents(Change(multiprocess::DeleteTopic{topic.value_or(missing)}));
  if (!topic.ok() && (deleted.ok() || absl::IsNotFound(deleted))) return topic.status();
  EVENTLOG_RETURN_IF_ERROR(deleted);
  return engine_->RefreshTopics();
}

absl::Status RemoteOwner::DeleteRecords(const TopicState& topic, int32_t partition,
                                        int64_t offset) {
  EVENTLOG_RETURN_IF_ERROR(
      ReportEvents(Change(multiprocess::DeleteRecords{RefOfTopic(topic), partition, offset})));
  return engine_->Refresh();
}

absl::Status RemoteOwner::ReportEvents(const absl::StatusOr<Reply>& reply) {
  EVENTLOG_RETURN_IF_ERROR(reply.status());
  if (!engine_->is_guest()) return absl::OkStatus();  // this process already reported them
  for (const EventQueue::Event& event : reply->response->events)
    engine_->notifier()->ReportSoon(event);
  return absl::OkStatus();
}

absl::Status RemoteOwner::Compact(const TopicState& topic) {
  return ReportEvents(Change(CompactTopic{RefOfTopic(topic)}));
}

absl::Status RemoteOwner::EraseRecords(const TopicState& topic, absl::Span<const int64_t> offsets) {
  return Change(multiprocess::EraseRecords{RefOfTopic(topic), {offsets.begin(), offsets.end()}})
      .status();
}

absl::Status RemoteOwner::RunMaintenance(absl::Duration budget) {
  {
    // Leave the gate while running this process's tasks. The send task may wait for the owner, and
    // a thread that waits inside the gate would block a failover.
    const Gate::Outside outside(engine_->gate());
    engine_->sender()->RunDue(budget);
    engine_->scheduler()->RunDue(budget);
  }
  return ReportEvents(Change(multiprocess::RunMaintenance{budget}));
}

absl::Status RemoteOwner::Reopen() {
  EVENTLOG_RETURN_IF_ERROR(Change(ReopenLog()).status());
  link_->SetHealth(absl::OkStatus());
  return absl::OkStatus();
}

absl::Status RemoteOwner::TakeOver() {
  const LogOptions& options = engine_->options();
  if (!options.may_own) return MakeError(ErrorReason::kInvalidOption, "may_own is false");
  EVENTLOG_RETURN_IF_ERROR(CheckRootOwnsDirectory(options.directory));
  const auto check_limits = [&] {
    const WriteLimits limits = link_->limits();
    if (options.max_record_bytes >= limits.max_record_bytes &&
        options.max_write_bytes >= limits.max_write_bytes) {
      return absl::OkStatus();
    }
    return MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("the other processes may rely on the owner's limits; open the log with at "
                    "least its max_record_bytes ({}) and max_write_bytes ({})",
                    limits.max_record_bytes, limits.max_write_bytes));
  };
  return Change(multiprocess::TakeOver(), check_limits, /*parts=*/0, WaitPolicy::kForCall).status();
}

absl::Status RemoteOwner::CheckWritable() const { return link_->CheckWritable(); }

// --- Groups

absl::Status RemoteOwner::Commit(const ConsumerGroupMetadata& member,
                                 std::vector<TopicPartitionOffset> offsets,
                                 WaitPolicy wait_policy) {
  WriteBatchState batch;
  batch.CommitOffsets(member, offsets);
  EVENTLOG_ASSIGN_OR_RETURN(GuestWrite write, ElementsOf(batch));
  return SendWrite(&write, nullptr, wait_policy);
}

absl::Status RemoteOwner::AlterOffsets(std::string_view group,
                                       absl::Span<const TopicPartitionOffset> offsets) {
  return Change(multiprocess::AlterOffsets{std::string(group), {offsets.begin(), offsets.end()}})
      .status();
}

absl::Status RemoteOwner::DeleteGroup(std::string_view group) {
  return Change(multiprocess::DeleteGroup{std::string(group)}).status();
}

absl::Status RemoteOwner::ChangeNotes(std::string_view group,
                                      absl::Span<const TopicPartitionOffset> changes) {
  return Change(multiprocess::ChangeNotes{std::string(group), {changes.begin(), changes.end()}})
      .status();
}

absl::StatusOr<GroupDescription> RemoteOwner::DescribeGroup(std::string_view group) {
  const absl::StatusOr<Reply> reply = Change(multiprocess::DescribeGroup{std::string(group)});
  if (!reply.ok()) return reply.status();
  return reply->response->group;
}

absl::StatusOr<std::unique_ptr<ConsumerRegistration>> RemoteOwner::Join(
    const ConsumerOptions& options, absl::Span<const std::shared_ptr<TopicState>> named,
    Membership* member) {
  RegistrationState state;
  if (member != nullptr) {
    state.member = MemberState{options.group, options.assignor, member->number(), options.topics};
    for (const auto& topic : named) state.member->named.push_back(RefOfTopic(*topic));
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, consumers_->Add(std::move(state), member));
  return consumer;
}

absl::StatusOr<std::unique_ptr<WorkerRegistration>> RemoteOwner::Join(
    const ShareConsumerOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, consumers_->Add({.worker = options}, nullptr));
  return std::make_unique<GuestWorker>(link_, consumers_, std::move(consumer), options);
}

absl::Status RemoteOwner::Accept(const HeldRecord& job) {
  WriteBatchState batch;
  batch.Accept(job);
  return Write(batch, nullptr);
}

absl::Status RemoteOwner::Release(const HeldRecord& job, const ShareRetries& retries,
                                  absl::Duration delay) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobRef ref, RefOf(job));
  EVENTLOG_RETURN_IF_ERROR(Change(ReleaseJob{ref, retries, delay}).status());
  consumers_->jobs()->Forget(ref);
  return absl::OkStatus();
}

// The owner reads the record from the log.
absl::Status RemoteOwner::Reject(const HeldRecord& job, const RecordView& /*record*/,
                                 std::string_view dead_letter_topic, const Rejection& why) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobRef ref, RefOf(job));
  const RejectJob request = {ref, std::string(dead_letter_topic), std::string(why.reason),
                             std::string(why.details)};
  EVENTLOG_RETURN_IF_ERROR(Change(request).status());
  consumers_->jobs()->Forget(ref);
  return absl::OkStatus();
}

absl::Status RemoteOwner::GiveBack(const HeldRecord& job, absl::Duration delay) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobRef ref, RefOf(job));
  EVENTLOG_RETURN_IF_ERROR(Change(GiveBackJob{ref, delay}).status());
  consumers_->jobs()->Forget(ref);
  return absl::OkStatus();
}

absl::Status RemoteOwner::Exempt(const HeldRecord& job) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobRef ref, RefOf(job));
  return Change(ExemptJob{ref}).status();
}

absl::StatusOr<std::vector<JobRange>> RemoteOwner::ListJobs(const JobQuery& query,
                                                            const TopicState& topic) {
  absl::StatusOr<Reply> reply = Change(multiprocess::ListJobs{RefOfTopic(topic), query});
  if (!reply.ok()) return reply.status();
  return std::move(reply->response->unfinished);
}

// If a failover interrupts the request, its retry does not count the jobs that were cancelled.
absl::StatusOr<int64_t> RemoteOwner::CancelJobs(std::string_view group,
                                                const std::shared_ptr<TopicState>& topic,
                                                int32_t partition,
                                                absl::Span<const NamedJob> jobs) {
  const multiprocess::CancelJobs request = {
      std::string(group), RefOfTopic(*topic), partition, {jobs.begin(), jobs.end()}};
  const absl::StatusOr<Reply> reply = Change(request);
  if (!reply.ok()) return reply.status();
  return reply->response->stored.empty() ? 0 : reply->response->stored.front();
}

}  // namespace eventlog::inline v1::internal::multiprocess
