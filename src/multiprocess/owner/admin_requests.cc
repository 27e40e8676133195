#include "multiprocess/owner/admin_requests.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/error.h"
#include "client/dead_letter_writer.h"
#include "client/handle_access.h"
#include "client/partition_offsets.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/offsets/runner_health.h"
#include "engine/topics/topic_state.h"
#include "format/runner_notes.h"
#include "multiprocess/protocol/request_traits.h"
#include "partition/append_wait.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

// Visitor with one overload per request type. The caller holds a Call while an overload runs.
class AdminRequestVisitor {
 public:
  AdminRequestVisitor(Receipt* receipt, Engine* engine, Response* response)
      : receipt_(receipt), engine_(engine), response_(response) {}

  absl::Status operator()(const CountStored& request) {
    for (const ReceiptPart& part : request.parts) {
      EVENTLOG_ASSIGN_OR_RETURN(response_->stored.emplace_back(), Count(part));
    }
    return absl::OkStatus();
  }
  absl::Status operator()(const OpenTopic& request) {
    const auto known = engine_->topics().Find(request.name);
    const bool is_repeated =
        known.ok() && (*known)->partition(0)->name().identity.topic == request.uuid;
    if (is_repeated) return absl::OkStatus();
    return engine_->topic_manager()
        ->OpenTopic(request.name, request.options, request.must_be_new, &request.uuid)
        .status();
  }
  absl::Status operator()(const AlterTopic& request) {
    return engine_->topic_manager()->AlterTopic(request.topic.name, request.options,
                                                {request.force}, request.topic.id);
  }
  absl::Status operator()(const DeleteTopic& request) {
    const EventQueue::Tap tap(&response_->events);
    engine_->groups()->AwaitGuests();  // as in LocalMutations
    return engine_->topic_manager()->DeleteTopic(request.topic.name, request.topic.id);
  }
  absl::Status operator()(const DeleteRecords& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, HandleOf(request.topic));
    const EventQueue::Tap tap(&response_->events);
    absl::Status deleted = topic.DeleteRecords(request.partition, request.offset);
    if (ReasonOf(deleted) != ErrorReason::kBeyondHighWatermark) return deleted;
    // A guest can see a record shortly before this process has advanced the high watermark.
    EVENTLOG_RETURN_IF_ERROR(AwaitPendingAppends(
        engine_->storage().journal(), HandleAccess::State(topic)->partition(request.partition)));
    return topic.DeleteRecords(request.partition, request.offset);
  }
  absl::Status operator()(const CompactTopic& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, HandleOf(request.topic));
    const EventQueue::Tap tap(&response_->events);
    return topic.Compact();
  }
  absl::Status operator()(const EraseRecords& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                              engine_->topics().Find(request.topic.name, request.topic.id));
    return engine_->local_mutations().EraseRecords(*topic, request.offsets);
  }
  absl::Status operator()(const AlterOffsets& request) {
    return engine_->groups()->Alter(request.group, request.offsets, receipt_);
  }
  absl::Status operator()(const DeleteGroup& request) {
    return engine_->groups()->DeleteGroup(request.group, receipt_);
  }
  absl::Status operator()(const ChangeNotes& request) {
    if (request.changes.empty() || request.changes.front().topic == kHealthNote) {
      NoteHeartbeat(engine_, request.group);
    }
    return engine_->groups()->ChangeNotes(request.group, request.changes);
  }
  absl::Status operator()(const DescribeGroup& request) {
    // A failed log can still describe the commits that it has applied.
    static_cast<void>(engine_->groups()->AwaitCommits());
    EVENTLOG_ASSIGN_OR_RETURN(response_->group, engine_->groups()->Describe(request.group));
    return absl::OkStatus();
  }
  // The owner already runs maintenance tasks when they are due. A guest calls RunMaintenance to
  // free disk space now, so run retention even if it is not due.
  absl::Status operator()(const RunMaintenance& request) {
    const EventQueue::Tap tap(&response_->events);
    engine_->retention()->RunNow();
    return engine_->local_mutations().RunMaintenance(request.budget);
  }
  absl::Status operator()(const ReleaseJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return engine_->queues()->Release(job, request.retries, request.delay);
  }
  absl::Status operator()(const RejectJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return WriteDeadLetter(engine_->queues(), job, request.dead_letter_topic,
                           {request.reason, request.details}, receipt_);
  }
  absl::Status operator()(const GiveBackJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return engine_->queues()->GiveBack(job, request.delay);
  }
  absl::Status operator()(const ExemptJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return engine_->queues()->Exempt(job);
  }
  absl::Status operator()(const ListJobs& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                              engine_->topics().Find(request.topic.name, request.topic.id));
    EVENTLOG_ASSIGN_OR_RETURN(response_->unfinished,
                              engine_->local_mutations().ListJobs(request.query, *topic));
    return absl::OkStatus();
  }
  absl::Status operator()(const CancelJobs& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                              engine_->topics().Find(request.topic.name, request.topic.id));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled,
                              engine_->local_mutations().CancelJobs(
                                  request.group, topic, request.partition, request.jobs));
    response_->stored = {static_cast<int32_t>(cancelled)};
    return absl::OkStatus();
  }
  template <typename Other>
  absl::Status operator()(const Other&) {
    return absl::InternalError("unexpected request type: not an admin request");
  }

 private:
  absl::StatusOr<Topic> HandleOf(const TopicRef& ref) const {
    EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine_->topics().Find(ref.name, ref.id));
    return HandleAccess::Make<Topic>(std::move(topic));
  }

  // Counts how many of the records in a receipt survived an owner failover. Each owner starts a new
  // leader epoch, so the records of the previous owner end where the first record with a later
  // epoch begins.
  absl::StatusOr<int32_t> Count(const ReceiptPart& part) const {
    if (part.records <= 0 || part.first_offset < 0 || part.first_offset > kMaxOffset) return 0;
    std::shared_ptr<TopicState> topic = engine_->topics().ById(part.topic_id);
    if (topic == nullptr) return CountStored::kDeleted;
    EVENTLOG_ASSIGN_OR_RETURN(const Partition* const partition,
                              topic->FindPartition(part.partition));
    int64_t end = part.first_offset + part.records;
    const absl::Status whole = PartitionOffsets(std::move(topic), part.partition)
                                   .CheckNotTruncated(end, part.leader_epoch);
    if (ReasonOf(whole) == ErrorReason::kLogTruncated) {
      end = *ActualOffset(whole);
    } else {
      EVENTLOG_RETURN_IF_ERROR(whole);
    }
    const int64_t log_start = partition->log_start_offset();
    if (end <= log_start && part.first_offset < log_start) return CountStored::kUnknown;
    return static_cast<int32_t>(std::max<int64_t>(end - part.first_offset, 0));
  }

  Receipt* const receipt_;
  Engine* const engine_;
  Response* const response_;
};

}  // namespace

Response RunAdminRequest(const Request& request, const ReceiptPage& page, Engine* engine) {
  Response response;
  if (std::holds_alternative<ReopenLog>(request)) {
    response.status = engine->Reopen();
    engine->notifier()->Dispatch();
    return response;
  }
  const Call call(engine);
  response.status = call.status();
  // An immediate request names only the topic of a job, which this process has delivered.
  const bool may_block = TraitsOf(request).execution == Execution::kOwnThread;
  if (response.status.ok() && may_block) response.status = engine->RefreshTopics();
  if (!response.status.ok()) return response;
  const auto receipt = std::make_shared<Receipt>(page);
  response.status = std::visit(AdminRequestVisitor(receipt.get(), engine, &response), request);
  return response;
}

absl::StatusOr<HeldRecord> FindJob(const JobRef& job, Engine* engine) {
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine->topics().Find(job.topic.name, job.topic.id));
  EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(job.partition).status());
  auto queue = engine->shares()->Open({job.group, topic->id(), job.partition});
  return HeldRecord{std::move(topic), std::move(queue), job.offset, job.holder};
}

}  // namespace eventlog::inline v1::internal::multiprocess
