// Drives a streams application: its background thread, retry backoff and status.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/must_leak.h"
#include "base/mutex.h"
#include "base/worker.h"
#include "eventlog/clock.h"
#include "eventlog/consumer.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "streams/store_parts.h"
#include "streams/task_manager.h"
#include "streams/workers.h"

namespace eventlog::inline v1::streams_internal {

// Runs a streams application in a loop. Each iteration either processes a batch of input records
// (TaskManager::Pass) or waits for new ones. A background thread runs the loop. If there is no such
// thread, CatchUp runs it on the caller's thread.
class Runner {
 public:
  Runner(const Log& log, std::shared_ptr<const Topology> program, const StreamsOptions& options);
  ~Runner();  // Close must be called before destruction
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // These implement the Streams methods of the same names.
  absl::Status Start() EVENTLOG_LOCKS(mutex_);
  absl::Status CatchUp(absl::Duration timeout) EVENTLOG_LOCKS(iteration_mutex_)
      EVENTLOG_LOCKS(mutex_);
  StreamsDescription Describe();
  absl::Status Close();
  absl::StatusOr<std::shared_ptr<const StoreView>> View(const Topology* topology, int store) const;
  // Returns whether this process is a forked child of the one that opened the log. The runner must
  // not be used in such a child.
  bool MustLeak() const { return internal::MustLeak(log_) || Forked(); }
  bool Forked() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kForked; }

 private:
  using State = StreamsDescription::State;

  // Processes one batch of input records. If there is none, waits up to `wait` for new records.
  absl::Status RunIteration(absl::Duration wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_)
      EVENTLOG_LOCKS(mutex_);
  // Prepares the tasks for processing if the log is writable. If the log is a follower replica,
  // only updates the state stores from their changelogs and returns kNotLeader.
  absl::Status Prepare() ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_) EVENTLOG_LOCKS(mutex_);
  // Discards the tasks after the application has lost its group, and tries to join it again.
  absl::Status HoldInputs();
  absl::Status Rejoin() ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_);
  absl::Status Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status Await(absl::Duration wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_);
  // Updates the application's status with the result of a loop iteration. Returns how long to wait
  // before the next iteration.
  absl::Duration RecordResult(const absl::Status& iteration)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_) EVENTLOG_LOCKS(mutex_);
  // Completes pending CatchUp calls once their records are processed. Also discards manager_ if
  // topics or partitions have changed, so that the next iteration makes a new plan.
  absl::Status Serve() ABSL_EXCLUSIVE_LOCKS_REQUIRED(iteration_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status CatchUpHere(absl::Duration end) EVENTLOG_LOCKS(iteration_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void Enter(State state, const absl::Status& error) EVENTLOG_LOCKS(mutex_);
  bool Follows() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kNotLeader; }
  // Returns the error for calls made after the application has stopped.
  absl::Status EndedError() EVENTLOG_LOCKS(mutex_);
  bool has_thread() const { return options_.num_stream_threads > 0 && !clock_->IsManual(); }

  Log log_;
  // The StreamsBuilder's topology, which the user may still modify after the application starts.
  const std::shared_ptr<const Topology> program_;
  // The copy of *program_ that the application runs, made in the constructor.
  const Topology topology_;
  const StreamsOptions options_;
  Clock* const clock_;
  const std::shared_ptr<internal::Mutex> commit_mutex_ = std::make_shared<internal::Mutex>();
  // The view for interactive queries of each state store, indexed by store number.
  std::vector<std::shared_ptr<StoreParts>> views_;
  Workers workers_;
  internal::Worker worker_;

  // A consumer that is used only to wait for new input. It is positioned at the end of all input
  // topics, so its Poll returns when a record is appended. It also holds the application's consumer
  // group exclusively, which prevents a second instance of the application from starting, and
  // fences this one if it is replaced.
  Consumer wakeup_consumer_;

  internal::Mutex iteration_mutex_;  // held during an iteration; acquired before mutex_
  std::unique_ptr<TaskManager> manager_ ABSL_GUARDED_BY(iteration_mutex_);
  bool is_wakeup_armed_ ABSL_GUARDED_BY(iteration_mutex_) = false;
  bool is_replaced_ ABSL_GUARDED_BY(iteration_mutex_) = false;  // another instance has the group
  // The delay before the most recent retry, or zero if the last iteration succeeded.
  absl::Duration backoff_ ABSL_GUARDED_BY(iteration_mutex_) = absl::ZeroDuration();
  // When to check next for new topics and partitions, on the monotonic clock.
  absl::Duration next_topic_check_ ABSL_GUARDED_BY(iteration_mutex_);

  internal::Mutex mutex_;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kRunning;
  absl::Status error_ ABSL_GUARDED_BY(mutex_);
  std::vector<StreamsDescription::Task> tasks_ ABSL_GUARDED_BY(mutex_);
  // The names of the source topics of each sub-topology.
  std::vector<std::vector<std::string>> topics_ ABSL_GUARDED_BY(mutex_);
  internal::Mutex close_mutex_;  // serializes Close; acquired before all other locks
};

}  // namespace eventlog::inline v1::streams_internal
