// Keeps a program going: its thread, its pauses after errors, and what it says about itself.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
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

// Works in turns: each makes one pass, or waits for records. A thread of its own takes them;
// without one CatchUp does.
class Runner {
 public:
  Runner(const Log& log, std::shared_ptr<const Topology> program, const StreamsOptions& options);
  ~Runner();  // after Close
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // These are as in Streams.
  absl::Status Start();
  absl::Status CatchUp(absl::Duration timeout);
  StreamsDescription Describe();
  absl::Status Close();
  absl::StatusOr<std::shared_ptr<const StoreView>> View(const Topology* topology, int store) const;
  // In a child of the process that opened the log nothing of it may be used.
  bool Forked() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kForked; }

 private:
  using State = StreamsDescription::State;

  // One pass, or a wait for records.
  absl::Status TakeTurn(absl::Duration wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  // Begins if the log leads. Otherwise brings the stores up to date, and returns kNotLeader.
  absl::Status Prepare() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  absl::Status Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  absl::Status Await(absl::Duration wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  // Notes how a turn has ended. Returns how long to wait before the next one.
  absl::Duration Note(const absl::Status& turn) ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  // Answers CatchUp. Drops the manager if its plan is not that of the topics any more.
  absl::Status Serve() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_);
  absl::Status CatchUpHere(absl::Duration end);
  void Enter(State state, const absl::Status& error);
  bool Follows() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kNotLeader; }
  // For calls that come after the end.
  absl::Status EndedError();
  bool has_thread() const { return options_.num_stream_threads > 0 && !clock_->IsManual(); }

  Log log_;
  const std::shared_ptr<const Topology> program_;  // that of the builder, which may go on
  const Topology topology_;                        // as it was at the start
  const StreamsOptions options_;
  Clock* const clock_;
  const std::shared_ptr<internal::Mutex> commit_mutex_ = std::make_shared<internal::Mutex>();
  std::vector<std::shared_ptr<StoreParts>> views_;  // by store
  Workers workers_;
  internal::Worker worker_;

  // Wakes the program: it stands at the ends of all topics, so its Poll returns when there is
  // something new. It is the only consumer of the group, and keeps others out.
  Consumer bell_;

  internal::Mutex turn_mutex_;  // held during a turn, and taken before mutex_
  std::unique_ptr<TaskManager> manager_ ABSL_GUARDED_BY(turn_mutex_);
  bool has_set_bell_ ABSL_GUARDED_BY(turn_mutex_) = false;
  absl::Duration pause_ ABSL_GUARDED_BY(turn_mutex_) = absl::ZeroDuration();  // the last one
  absl::Duration next_look_ ABSL_GUARDED_BY(turn_mutex_);  // at the topics, by the monotonic clock

  internal::Mutex mutex_;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kRunning;
  absl::Status error_ ABSL_GUARDED_BY(mutex_);
  std::vector<StreamsDescription::Task> tasks_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::vector<std::string>> topics_ ABSL_GUARDED_BY(mutex_);  // by part
  internal::Mutex close_mutex_;                                           // taken first of all
};

}  // namespace eventlog::inline v1::streams_internal
