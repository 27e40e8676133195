#include "remote/server/served_jobs.h"

#include <utility>

namespace eventlog::inline v1::remote {

using internal::MutexLock;
using internal::multiprocess::JobDispatcher;

ServedJobs::ServedJobs(std::shared_ptr<internal::Engine> engine, Dispatcher* dispatcher)
    : engine_(std::move(engine)),
      dispatcher_(dispatcher),
      process_(engine_->shares()),
      lent_(engine_.get()) {}

void ServedJobs::Dispatch() {
  dispatcher_->jobs.Dispatch(MonotonicNow());
  if (dispatcher_->jobs.due() < dispatcher_->planned) dispatcher_->wake->Set();
}

absl::Status ServedJobs::AddWorker(HandleId id, const ShareConsumerOptions& options,
                                   std::function<void()> on_ready) {
  EVENTLOG_ASSIGN_OR_RETURN(Worker consumer,
                            internal::LocalShareConsumer::Create(engine_, options, &process_));
  consumer->HoldJobs();
  MutexLock lock(&dispatcher_->mutex);
  workers_[id] = {consumer, std::make_unique<JobDispatcher::Worker>(&dispatcher_->jobs, options,
                                                                    consumer, std::move(on_ready))};
  Dispatch();
  return absl::OkStatus();
}

ServedJobs::Worker ServedJobs::FindWorker(HandleId id) {
  MutexLock lock(&dispatcher_->mutex);
  const auto found = workers_.find(id);
  return found == workers_.end() ? nullptr : found->second.consumer;
}

ServedJobs::Worker ServedJobs::RemoveWorker(HandleId id) {
  Worker consumer = FindWorker(id);
  MutexLock lock(&dispatcher_->mutex);
  if (workers_.erase(id) > 0) Dispatch();
  return consumer;
}

absl::StatusOr<Jobs> ServedJobs::Take(HandleId id, const Worker& worker) {
  ConsumerRecords records;
  Jobs jobs = {worker->Poll(absl::ZeroDuration(), &records)};
  const ErrorReason reason = ReasonOf(jobs.status);
  if (reason == ErrorReason::kClosed || reason == ErrorReason::kNotLeader) return jobs.status;
  jobs.records = RunsOf(records);
  std::vector<int32_t> deliveries;
  {
    MutexLock lock(&mutex_);
    deliveries = lent_.Add(records, worker->retries());
  }
  for (std::size_t i = 0; i < records.size(); ++i) {
    const internal::HeldRecord job = internal::ShareHold::Of(records[i])->At(records[i].offset());
    if (jobs.holdings.empty() || jobs.holdings.back().holder != job.holder) {
      jobs.holdings.push_back({job.holder,
                               worker->options().group,
                               {*job.topic->name(), job.topic->id()},
                               records[i].partition(),
                               worker->retries()});
    }
    jobs.holdings.back().jobs.push_back({job.offset, deliveries[i]});
  }
  jobs.has_updates = !jobs.status.ok() || worker->has_updates();
  using State = JobDispatcher::Worker::State;
  MutexLock lock(&dispatcher_->mutex);
  if (const auto found = workers_.find(id); found != workers_.end()) {
    const State idle = records.empty() ? State::kIdle : State::kWorking;
    found->second.waiter->NoteTake(jobs.has_updates ? State::kAsking : idle);
    Dispatch();
  }
  return jobs;
}

void ServedJobs::Claim(const Holding& holding) {
  MutexLock lock(&mutex_);
  lent_.Claim(holding, process_.id());
}

absl::StatusOr<internal::HeldRecord> ServedJobs::Find(const JobRef& job) {
  MutexLock lock(&mutex_);
  return lent_.Find(job.holder, job.offset);
}

void ServedJobs::Forget(const JobRef& job) {
  MutexLock lock(&mutex_);
  lent_.Forget(job.holder, job.offset);
}

void ServedJobs::Abandon(ShareHolder holder) {
  MutexLock lock(&mutex_);
  lent_.Free(holder, Cause::kAbandoned);
}

void ServedJobs::End(Cause cause) {
  {
    MutexLock lock(&mutex_);
    lent_.FreeAll(cause);
  }
  MutexLock lock(&dispatcher_->mutex);
  workers_.clear();
  Dispatch();
}

}  // namespace eventlog::inline v1::remote
