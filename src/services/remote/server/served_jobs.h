// The share consumers that a server runs for a client, and the jobs that the client holds.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "multiprocess/owner/job_dispatcher.h"
#include "multiprocess/owner/lent_jobs.h"
#include "remote/protocol/calls.h"

namespace eventlog::inline v1::remote {

// Wakes the idle workers of all clients, one at a time.
struct Dispatcher {
  // `wake` is set when `jobs` needs a NoteChange and a Dispatch.
  Dispatcher(internal::Engine* engine, internal::Event* its_wake)
      : wake(its_wake), jobs(engine, its_wake) {}

  internal::Event* const wake;
  internal::Mutex mutex;
  internal::multiprocess::JobDispatcher jobs ABSL_GUARDED_BY(mutex);
  // When the next Dispatch happens without `wake`, on the monotonic clock.
  absl::Duration planned ABSL_GUARDED_BY(mutex) = absl::InfiniteDuration();
};

// Thread-safe. The client counts as one process, in which lost jobs are isolated.
class ServedJobs {
 public:
  using Cause = internal::multiprocess::LentJobs::Cause;
  using Worker = std::shared_ptr<internal::LocalShareConsumer>;

  // `dispatcher` must outlive this object. Call End before destroying it.
  ServedJobs(std::shared_ptr<internal::Engine> engine, Dispatcher* dispatcher);

  // Fails like Log::NewShareConsumer. The caller must hold a Call. `on_ready` is called when the
  // worker should ask for jobs.
  absl::Status AddWorker(HandleId id, const ShareConsumerOptions& options,
                         std::function<void()> on_ready);
  // These return null if there is no such worker.
  Worker FindWorker(HandleId id);
  Worker RemoveWorker(HandleId id);
  absl::StatusOr<Jobs> Take(HandleId id, const Worker& worker);

  // These are as in LentJobs.
  void Claim(const Holding& holding);
  absl::StatusOr<internal::HeldRecord> Find(const JobRef& job);
  void Forget(const JobRef& job);
  void Abandon(ShareHolder holder);
  // Frees all jobs and removes all workers. No other call may be running.
  void End(Cause cause);

 private:
  struct Entry {
    Worker consumer;
    std::unique_ptr<internal::multiprocess::JobDispatcher::Worker> waiter;
  };

  void Dispatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(dispatcher_->mutex);

  const std::shared_ptr<internal::Engine> engine_;
  Dispatcher* const dispatcher_;
  internal::WorkerProcess process_;
  std::map<HandleId, Entry> workers_ ABSL_GUARDED_BY(dispatcher_->mutex);
  internal::Mutex mutex_;
  internal::multiprocess::LentJobs lent_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
