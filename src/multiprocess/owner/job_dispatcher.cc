#include "multiprocess/owner/job_dispatcher.h"

#include <algorithm>

#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal::multiprocess {

void JobDispatcher::Dispatch(absl::Duration now) {
  due_ = absl::InfiniteDuration();
  for (auto& [key, pool] : pools_) due_ = std::min(due_, Dispatch(&pool, now));
}

std::vector<JobDispatcher::Worker*> JobDispatcher::FindReady(const Pool& pool,
                                                             absl::Duration* until_due) const {
  std::vector<Worker*> ready;
  const IsolationWaiters& isolation = *engine_->shares()->isolation();
  for (Worker* const worker : pool.idle) {
    if (std::ssize(ready) == pool.burst) break;
    // Unless a job is being isolated, the first worker stands for all.
    if (!ready.empty() && !isolation.is_active()) {
      ready.push_back(worker);
      continue;
    }
    // Read the delay first. A job that becomes due in between is then seen by has_updates.
    *until_due = std::min(*until_due, worker->consumer()->UntilDue());
    if (worker->consumer()->has_updates()) {
      ready.push_back(worker);
    } else if (!isolation.is_active()) {
      break;
    }
  }
  return ready;
}

absl::Duration JobDispatcher::Dispatch(Pool* pool, absl::Duration now) {
  constexpr absl::Duration kBetweenBursts = absl::Milliseconds(2);
  if (pool->idle.empty()) {
    pool->watch.reset();  // so that appends wake no thread while all workers are busy
    return absl::InfiniteDuration();
  }
  LocalShareConsumer* const consumer = pool->idle.front()->consumer();
  const int64_t topics = engine_->topics().changes();
  if (std::exchange(pool->watched_topics, topics) != topics) pool->watch.reset();
  if (pool->watch == nullptr) pool->watch = consumer->Watch(wake_);
  absl::Duration until_due = absl::InfiniteDuration();
  const std::vector<Worker*> ready = FindReady(*pool, &until_due);
  if (ready.empty()) {
    pool->burst = 1;
    pool->next_burst = -absl::InfiniteDuration();
    return now + std::max(until_due, absl::Microseconds(100));
  }
  pool->watch.reset();  // further jobs make no difference until the next burst or take
  if (now < pool->next_burst) return pool->next_burst;
  for (Worker* const worker : ready) {
    worker->SetState(Worker::State::kAsking);
    worker->notify_();
  }
  pool->burst = std::min(2 * pool->burst, pool->workers);
  pool->next_burst = now + kBetweenBursts;
  return pool->idle.empty() ? absl::InfiniteDuration() : pool->next_burst;
}

JobDispatcher::Worker::Worker(JobDispatcher* dispatcher, const ShareConsumerOptions& options,
                              std::shared_ptr<LocalShareConsumer> consumer,
                              std::function<void()> notify)
    : dispatcher_(dispatcher),
      pool_(dispatcher->pools_.try_emplace({options.group, options.topics}).first),
      consumer_(std::move(consumer)),
      notify_(std::move(notify)) {
  ++pool_->second.workers;
  NoteTake(State::kIdle);
}

JobDispatcher::Worker::~Worker() {
  NoteTake(State::kAsking);
  pool_->second.watch.reset();  // it may refer to this worker's consumer
  if (--pool_->second.workers == 0) dispatcher_->pools_.erase(pool_);
}

void JobDispatcher::Worker::NoteTake(State state) {
  SetState(state);
  pool_->second.burst = 1;
  pool_->second.next_burst = -absl::InfiniteDuration();
  dispatcher_->NoteChange();
}

void JobDispatcher::Worker::SetState(State state) {
  std::list<Worker*>& idle = pool_->second.idle;
  if (idle_.has_value()) idle.erase(*std::exchange(idle_, std::nullopt));
  if (state == State::kAsking) return;
  idle_ = idle.insert(state == State::kIdle ? idle.begin() : idle.end(), this);
}

}  // namespace eventlog::inline v1::internal::multiprocess
