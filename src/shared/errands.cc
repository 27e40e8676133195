#include "shared/errands.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/error.h"
#include "client/handle_access.h"
#include "client/partition_offsets.h"
#include "client/set_aside.h"
#include "engine/call.h"
#include "engine/topic_state.h"

namespace eventlog::inline v1::internal::shared {
namespace {

// One operator for each request. They run inside the gate.
class Errand {
 public:
  Errand(Receipt* receipt, Engine* engine, Answer* answer)
      : receipt_(receipt), engine_(engine), answer_(answer) {}

  absl::Status operator()(const CountStored& request) {
    for (const ReceiptPart& part : request.parts) {
      EVENTLOG_ASSIGN_OR_RETURN(answer_->stored.emplace_back(), Count(part));
    }
    return absl::OkStatus();
  }
  absl::Status operator()(const OpenTopic& request) {
    const auto known = engine_->topics().Find(request.name);
    const bool is_repeated =
        known.ok() && (*known)->partition(0)->name().identity.topic == request.uuid;
    if (is_repeated) return absl::OkStatus();
    return engine_->OpenTopic(request.name, request.options, request.must_be_new, &request.uuid)
        .status();
  }
  absl::Status operator()(const AlterTopic& request) {
    return engine_->AlterTopic(request.topic.name, request.options, request.topic.id);
  }
  absl::Status operator()(const DeleteTopic& request) {
    const EventQueue::Tap tap(&answer_->events);
    return engine_->DeleteTopic(request.topic.name, request.topic.id);
  }
  absl::Status operator()(const DeleteRecords& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, HandleOf(request.topic));
    const EventQueue::Tap tap(&answer_->events);
    return topic.DeleteRecords(request.partition, request.offset);
  }
  absl::Status operator()(const CompactTopic& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, HandleOf(request.topic));
    const EventQueue::Tap tap(&answer_->events);
    return topic.Compact();
  }
  absl::Status operator()(const AlterOffsets& request) {
    return engine_->groups()->Alter(request.group, request.offsets, receipt_);
  }
  absl::Status operator()(const DeleteGroup& request) {
    return engine_->groups()->DeleteGroup(request.group, receipt_);
  }
  absl::Status operator()(const DescribeGroup& request) {
    EVENTLOG_ASSIGN_OR_RETURN(answer_->group, engine_->groups()->Describe(request.group));
    return absl::OkStatus();
  }
  // The owner's thread does what is due anyway. A guest asks because it wants space now.
  absl::Status operator()(const RunMaintenance& request) {
    const EventQueue::Tap tap(&answer_->events);
    engine_->RunRetention();
    return engine_->RunMaintenance(request.budget);
  }
  absl::Status operator()(const ReleaseJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return engine_->queues()->Release(job, request.retries, request.delay);
  }
  absl::Status operator()(const RejectJob& request) {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord job, FindJob(request.job, engine_));
    return SetAside(engine_, job, request.dead_letter_topic, request.reason, receipt_);
  }
  template <typename Other>
  absl::Status operator()(const Other&) {
    return absl::InternalError("this request is no errand");
  }

 private:
  absl::StatusOr<Topic> HandleOf(const TopicRef& ref) const {
    EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine_->topics().Find(ref.name, ref.id));
    return HandleAccess::Make<Topic>(std::move(topic));
  }

  // Each owner begins a leader epoch. So the records of an earlier one are there up to the first
  // record of a later epoch.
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
  Answer* const answer_;
};

}  // namespace

// Groups are changed only when the guests of the last owner are back, whom the same thread lets in.
bool IsSlow(const Request& request) {
  return std::holds_alternative<CompactTopic>(request) ||
         std::holds_alternative<RunMaintenance>(request) ||
         std::holds_alternative<ReopenLog>(request) ||
         std::holds_alternative<AlterOffsets>(request) ||
         std::holds_alternative<DeleteGroup>(request);
}

Answer RunErrand(const Request& request, Receipt* receipt, Engine* engine) {
  Answer answer;
  if (std::holds_alternative<ReopenLog>(request)) {
    answer.status = engine->Reopen();
    engine->HandleNews();
    return answer;
  }
  const Call call(engine);
  answer.status =
      call.status().ok() ? std::visit(Errand(receipt, engine, &answer), request) : call.status();
  return answer;
}

absl::StatusOr<HeldRecord> FindJob(const JobRef& job, Engine* engine) {
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine->topics().Find(job.topic.name, job.topic.id));
  EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(job.partition).status());
  auto queue = engine->shares()->Open({job.group, topic->id(), job.partition});
  return HeldRecord{std::move(topic), std::move(queue), job.offset, job.holder};
}

}  // namespace eventlog::inline v1::internal::shared
