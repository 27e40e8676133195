#include "multiprocess/guest/held_jobs.h"

#include "engine/queues/queues.h"
#include "engine/topics/topic_state.h"
#include "multiprocess/protocol/claim_jobs.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

ShareRetries RetriesOf(const ShareConsumerOptions& worker) {
  return {absl::ToInt64Milliseconds(worker.retry_backoff), worker.delivery_count_limit};
}

}  // namespace

bool HeldJobs::empty() const {
  MutexLock lock(&mutex_);
  return held_.empty();
}

int64_t HeldJobs::claims() const {
  MutexLock lock(&mutex_);
  return claims_;
}

bool HeldJobs::Add(int64_t claims, const ShareConsumerOptions& worker,
                   absl::Span<const GuestJob> jobs) {
  MutexLock lock(&mutex_);
  if (claims != claims_) return false;
  for (const GuestJob& job : jobs) {
    Held& held = held_[job.holder];
    if (held.deliveries.empty()) {
      held.holding = {
          job.holder, worker.group, {job.topic, job.topic_id}, job.partition, RetriesOf(worker)};
    }
    held.deliveries[job.offset] = job.deliveries;
  }
  return true;
}

void HeldJobs::BeginTake() {
  MutexLock lock(&mutex_);
  ++takes_;
}

void HeldJobs::EndTake() {
  MutexLock lock(&mutex_);
  if (--takes_ == 0) takes_ended_.NotifyAll();
}

void HeldJobs::AwaitTakes() {
  // A connection that a forked child of the owner has inherited ends only after the failover.
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + absl::Seconds(1);
  MutexLock lock(&mutex_);
  while (takes_ > 0 && clock->Monotonic() < end) {
    takes_ended_.WaitFor(&mutex_, end - clock->Monotonic());
  }
}

void HeldJobs::Forget(const JobRef& job) {
  MutexLock lock(&mutex_);
  const auto held = held_.find(job.holder);
  if (held == held_.end()) return;
  held->second.deliveries.erase(job.offset);
  if (held->second.deliveries.empty()) held_.erase(held);
}

bool HeldJobs::ReleaseHolder(ShareHolder holder) {
  MutexLock lock(&mutex_);
  return held_.erase(holder) > 0;
}

std::vector<Holding> HeldJobs::Claim() {
  ++claims_;
  std::vector<Holding> holdings;
  for (const auto& [holder, held] : held_) {
    Holding& holding = holdings.emplace_back(held.holding);
    for (const auto& [offset, deliveries] : held.deliveries) {
      holding.jobs.push_back({offset, deliveries});
    }
  }
  return holdings;
}

std::vector<Holding> HeldJobs::ClaimFromOwner() {
  MutexLock lock(&mutex_);
  return Claim();
}

// Holds the lock throughout, so that no job is released while it moves to its queue.
void HeldJobs::ClaimIn(Engine* engine) {
  MutexLock lock(&mutex_);
  const WorkerProcessId process = engine->queues()->own_process()->id();
  for (const Holding& holding : Claim()) ClaimJobs(holding, process, engine).IgnoreError();
  held_.clear();
}

void HeldJobs::MoveOutOf(Engine* engine,
                         const std::map<std::string, ShareConsumerOptions>& workers) {
  std::map<int32_t, std::string> names;
  for (const auto& [name, topic] : engine->topics().all()) names[topic->id()] = name;
  MutexLock lock(&mutex_);
  const auto add = [&](const ShareStateKey& key,
                       const HeldOffset& job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto worker = workers.find(key.group);
    Held& held = held_[job.holder];
    held.holding = {job.holder,
                    key.group,
                    {names[key.topic_id], key.topic_id},
                    key.partition,
                    worker == workers.end() ? ShareRetries() : RetriesOf(worker->second)};
    held.deliveries[job.offset] = job.deliveries;
  };
  engine->shares()->LoseJobsOf(engine->queues()->own_process()->id(), add);
}

}  // namespace eventlog::inline v1::internal::multiprocess
