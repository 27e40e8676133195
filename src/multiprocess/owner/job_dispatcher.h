// Tells the guests' idle workers about jobs. It wakes one worker at a time, so the cost of a job
// does not depend on the number of workers. That worker may be busy or stopped. If jobs are still
// waiting after a short delay, it wakes two more, then four, and so on.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "client/local_share_consumer.h"

namespace eventlog::inline v1::internal::multiprocess {

// Not thread-safe. A LogServer uses one for its remote clients.
class JobDispatcher {
 public:
  class Worker;

  // `wake` is set when there may be new jobs; call NoteChange then. The pointers must outlive this
  // object, which must outlive its workers.
  JobDispatcher(Engine* engine, Event* wake) : engine_(engine), wake_(wake) {}

  void NoteChange() { due_ = -absl::InfiniteDuration(); }
  // Returns the time on the system's monotonic clock at which to call Dispatch.
  absl::Duration due() const { return due_; }
  void Dispatch(absl::Duration now);

 private:
  // The workers of one group that subscribe to the same topics. Any of them can take any job,
  // unless a lost job is being isolated.
  struct Pool {
    int workers = 0;
    // The workers to wake, in that order. The first has found no job most recently, so its memory
    // is probably in the CPU's caches. The last has received jobs most recently.
    std::list<Worker*> idle;
    int burst = 1;  // how many to wake next
    absl::Duration next_burst = -absl::InfiniteDuration();
    std::shared_ptr<void> watch;  // see LocalShareConsumer::Watch
    int64_t watched_topics = 0;   // OpenTopics::changes() when `watch` was made
  };
  using Pools = std::map<std::pair<std::string, std::vector<std::string>>, Pool>;

  // Returns up to pool.burst idle workers that can take a job. Lowers *until_due to the time after
  // which another may be able to.
  std::vector<Worker*> FindReady(const Pool& pool, absl::Duration* until_due) const;
  // Returns when to call it again.
  absl::Duration Dispatch(Pool* pool, absl::Duration now);

  Engine* const engine_;
  Event* const wake_;
  Pools pools_;
  absl::Duration due_ = absl::InfiniteDuration();
};

// The owner's stand-in for a share consumer of a guest. It starts idle.
class JobDispatcher::Worker {
 public:
  // `notify` is called when the worker should ask for jobs. It is then no longer idle.
  Worker(JobDispatcher* dispatcher, const ShareConsumerOptions& options,
         std::shared_ptr<LocalShareConsumer> consumer, std::function<void()> notify);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  LocalShareConsumer* consumer() const { return consumer_.get(); }
  enum class State {
    kIdle,     // it has found no job
    kWorking,  // it has jobs, so it may not react soon
    kAsking,   // it will ask for jobs without being woken
  };
  // Call it after the worker has asked for jobs.
  void NoteTake(State state);

 private:
  friend class JobDispatcher;
  void SetState(State state);

  JobDispatcher* const dispatcher_;
  const Pools::iterator pool_;
  const std::shared_ptr<LocalShareConsumer> consumer_;
  const std::function<void()> notify_;
  std::optional<std::list<Worker*>::iterator> idle_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
