// Implements JobQueue. Each method forwards to its JobQueueState.
#include "eventlog/job_queue.h"

#include "base/error.h"
#include "client/job_queue_state.h"
#include "client/remote_handles.h"
#include "engine/call.h"
#include "format/addressed_key.h"

namespace eventlog::inline v1 {
namespace {

absl::Status ClosedJobQueue() { return internal::ClosedError("the job queue"); }

}  // namespace

JobQueue::JobQueue() = default;

absl::StatusOr<JobQueue> JobQueue::Open(const Topic& topic, std::string_view group) {
  const std::shared_ptr<internal::TopicState>& state = internal::HandleAccess::State(topic);
  internal::RemoteTopicHandle* const remote = internal::RemoteOf(state);
  if (remote == nullptr && internal::ClusterOf(state) != nullptr) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "a JobQueue cannot use a topic of a Kafka cluster");
  }
  JobQueue queue;
  EVENTLOG_ASSIGN_OR_RETURN(queue.state_, remote != nullptr
                                              ? remote->OpenJobQueue(group)
                                              : internal::OpenLocalJobQueue(state, group));
  return queue;
}

std::string JobQueue::RedrivenKeyOf(std::string_view group, std::string_view key) {
  return internal::EncodeAddressedKey({group, key});
}

std::string JobQueue::IdOf(const RecordView& job) const {
  return state_ == nullptr ? std::string() : state_->IdOf(job);
}

absl::StatusOr<std::string> JobQueue::IdAt(int32_t partition, int64_t offset) const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->IdAt(partition, offset);
}

absl::StatusOr<Record> JobQueue::RecordAt(int32_t partition, int64_t offset) const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->RecordAt(partition, offset);
}

absl::StatusOr<JobDescription> JobQueue::Describe(std::string_view id) const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->Describe(id);
}

absl::StatusOr<std::vector<JobDescription>> JobQueue::List(const JobFilter& filter) const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->List(filter);
}

absl::StatusOr<JobCounts> JobQueue::Count() const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->Count();
}

absl::StatusOr<bool> JobQueue::Cancel(std::string_view id) const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->Cancel(id);
}

absl::StatusOr<int64_t> JobQueue::Purge() const {
  if (state_ == nullptr) return ClosedJobQueue();
  return state_->Purge();
}

}  // namespace eventlog::inline v1
