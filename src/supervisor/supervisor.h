// Runs a connector, a projection or a streams application: its thread, its standby, its retries,
// its catch-up, and the health that it stores in the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/backoff.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "base/worker.h"
#include "eventlog/clock.h"
#include "eventlog/health.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct RunStatus {
  // The public descriptions list their states in the same order.
  enum class State {
    kRunning,
    kRetrying,
    kStandby,  // another runner has the name, or the log is a follower
    kStopped,
  };
  State state = State::kStopped;
  absl::Status error = {};  // OK if it is running, or if Close has stopped it
  absl::Time since = {};
};

struct StepRequest {
  absl::Duration wait = {};      // how long the step may wait for records
  bool begins_catch_up = false;  // the records that exist now are the goal of the catch-up
  bool is_catching_up = false;
};

struct StepResult {
  // --- after any step
  bool has_progressed = false;              // resets the backoff
  bool has_caught_up = false;               // see StepRequest::begins_catch_up
  absl::Duration pause = {};                // the minimum time until the next step
  std::vector<FailingRecord> failing = {};  // each failed step counts as a try
  // --- after a successful step
  absl::Status trouble = {};  // some records fail, but the others continue without a backoff
  // --- after an error
  bool is_final = false;       // a retry cannot help
  bool releases_name = false;  // calls Leave, once the error is stored as that of a stopped runner
  absl::Duration max_backoff = absl::InfiniteDuration();
};

// The work of a Supervisor, which calls all methods except the two Wake methods from one thread at
// a time. Its name is a group of the log, whose only member it is.
class Supervised {
 public:
  virtual ~Supervised() = default;
  // Called before each step. Acquires the name unless it is held. FailedPrecondition
  // (kGroupActive): another runner has it.
  virtual absl::Status Join(StepResult* result) = 0;
  virtual bool HoldsName() = 0;
  // See HealthReport::table_id.
  virtual std::string TableId() { return {}; }
  // See HealthReport::backlog.
  virtual std::optional<SourceBacklog> Backlog() { return std::nullopt; }
  // Processes one batch. Before it returns an error, it discards whatever a retry must not use.
  virtual absl::Status Step(const StepRequest& request, StepResult* result) = 0;
  // Called with the outcome of each step, before a CatchUp returns.
  virtual void Observe(const RunStatus& /*status*/) {}
  // Disconnects, and releases the name. May be called repeatedly.
  virtual absl::Status Leave() = 0;
  // These interrupt a wait for records, and any blocking call.
  virtual void WakeReader() = 0;
  virtual void WakeAll() { WakeReader(); }
};

struct SupervisorOptions {
  // What runs the steps.
  enum class Driver {
    kThread,
    kRetryingCatchUp,  // CatchUp, which advances the manual clock instead of pausing
    kFailingCatchUp,   // CatchUp, which never pauses, and returns the first error
  };
  std::string name = {};       // empty: the work has no group, and no health
  std::string kind = {};       // see HealthReport::kind
  std::string_view noun = {};  // for messages: "connector"
  ThreadName thread_name;
  Clock* clock = nullptr;
  Driver driver = Driver::kThread;
  absl::Duration first_backoff = {};
  bool may_stand_by = false;  // otherwise it stops if another runner has the name
};

// Thread-safe.
class Supervisor {
 public:
  static constexpr absl::Duration kMaxBackoff = absl::Minutes(1);

  // `work` must outlive this object. Call Close after a successful Start.
  Supervisor(const Log& log, Supervised* work, SupervisorOptions options);

  // `joined` is the result of the work's first attempt to acquire its name, which is returned
  // unless the work can stand by. ResourceExhausted: no thread can be started.
  absl::Status Start(const absl::Status& joined) EVENTLOG_LOCKS(step_mutex_) EVENTLOG_LOCKS(mutex_);
  RunStatus Describe() EVENTLOG_LOCKS(mutex_);
  // Like Describe, but does not call the log, so it may miss that the log was closed.
  RunStatus Current() EVENTLOG_LOCKS(mutex_);
  // Waits until a step has caught up with the records that exist now, and cuts short a backoff.
  // DeadlineExceeded (kTimedOut); FailedPrecondition (kClosed, kInCallback); the error that has
  // stopped the work.
  absl::Status CatchUp(absl::Duration timeout) EVENTLOG_LOCKS(step_mutex_) EVENTLOG_LOCKS(mutex_);
  // Like CatchUp, for a goal that another process may reach. Checks `is_done` after every step and
  // every 10 ms. Requires Driver::kThread, and is interruptible.
  absl::Status Await(absl::Duration timeout, absl::FunctionRef<bool()> is_done)
      EVENTLOG_LOCKS(mutex_);
  // Stops after the current step, and returns the result of Leave. FailedPrecondition
  // (kInCallback).
  absl::Status Close() EVENTLOG_LOCKS(step_mutex_) EVENTLOG_LOCKS(mutex_);
  // Whether the owner must be leaked instead of closed (see must_leak.h).
  bool MustLeak() const;
  bool Forked() const;

 private:
  using State = RunStatus::State;

  // Runs one step, and returns how long to pause before the next.
  absl::Duration RunStep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_) EVENTLOG_LOCKS(mutex_);
  bool HasMissedReplacement();
  // `is_replaced`: the step's error is that another runner has the name.
  RunStatus StatusAfter(const absl::Status& step, bool is_replaced, const StepResult& result)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_) EVENTLOG_LOCKS(mutex_);
  void Enter(State state, const absl::Status& error) EVENTLOG_LOCKS(mutex_);
  void CountTries(std::vector<FailingRecord>* failing) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  void StoreHealth(const RunStatus& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  // Serves one CatchUp request on the calling thread.
  absl::Status RunStepsFor(int64_t request, absl::Duration end) EVENTLOG_LOCKS(step_mutex_)
      EVENTLOG_LOCKS(mutex_);
  absl::Status CheckMayWait(std::string_view call) const;
  absl::Status NotCaughtUpError() EVENTLOG_LOCKS(mutex_);

  Log log_;
  Supervised* const work_;
  const SupervisorOptions options_;
  Worker worker_;

  Mutex close_mutex_;  // acquired before the other locks
  Mutex step_mutex_;   // held during a step; acquired before mutex_
  bool must_store_close_ ABSL_GUARDED_BY(step_mutex_) = false;
  RetryBackoff backoff_ ABSL_GUARDED_BY(step_mutex_);
  std::vector<FailingRecord> failing_ ABSL_GUARDED_BY(step_mutex_);

  Mutex mutex_;
  CondVar stepped_;
  int64_t steps_ ABSL_GUARDED_BY(mutex_) = 0;
  bool has_started_ ABSL_GUARDED_BY(mutex_) = false;
  RunStatus status_ ABSL_GUARDED_BY(mutex_);  // kStopped is final
};

}  // namespace eventlog::inline v1::internal
