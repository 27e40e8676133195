// The work of a streams application, which a Supervisor runs, and its status.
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
#include "eventlog/clock.h"
#include "eventlog/consumer.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "streams/store_parts.h"
#include "streams/task_manager.h"
#include "streams/workers.h"
#include "supervisor/supervisor.h"

namespace eventlog::inline v1::streams_internal {

// Each step either processes a batch of input records (TaskManager::Pass) or waits for new ones.
class Runner final : private internal::Supervised {
 public:
  Runner(const Log& log, std::shared_ptr<const Topology> program, const StreamsOptions& options);
  ~Runner() override;  // Close must be called before destruction
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // These implement the Streams methods of the same names.
  absl::Status Start() EVENTLOG_LOCKS(mutex_);
  StreamsDescription Describe();
  absl::Status Close();
  absl::StatusOr<std::shared_ptr<const StoreView>> View(const Topology* topology, int store) const;
  internal::Supervisor* supervisor() { return &supervisor_; }

 private:
  absl::Status Join(internal::StepResult* result) override;
  bool HoldsName() override { return wakeup_consumer_.CheckMembership().ok(); }
  absl::Status Step(const internal::StepRequest& request, internal::StepResult* result) override
      EVENTLOG_LOCKS(mutex_);
  absl::Status Leave() override;
  void WakeReader() override { wakeup_consumer_.Wakeup(); }

  // Processes one batch of input records, or waits for new ones.
  absl::Status Process(const internal::StepRequest& request, bool* has_caught_up)
      EVENTLOG_LOCKS(mutex_);
  // Prepares the tasks for processing if the log is writable. If the log is a follower replica,
  // only updates the state stores from their changelogs and returns kNotLeader.
  absl::Status Prepare() EVENTLOG_LOCKS(mutex_);
  absl::Status HoldInputs() EVENTLOG_LOCKS(mutex_);
  absl::Status Open() EVENTLOG_LOCKS(mutex_);
  absl::Status Await(absl::Duration wait);
  // Discards manager_ if topics or partitions have changed, so that the next step makes a new plan.
  void CheckPlan(bool is_urgent);
  void DescribeTasks() EVENTLOG_LOCKS(mutex_);
  bool Follows() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kNotLeader; }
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
  internal::Supervisor supervisor_;

  // A consumer that is used only to wait for new input. It is positioned at the end of all input
  // topics, so its Poll returns when a record is appended. It also holds the application's consumer
  // group exclusively, which prevents a second instance of the application from starting, and
  // fences this one if it is replaced.
  Consumer wakeup_consumer_;

  std::unique_ptr<TaskManager> manager_;
  bool is_wakeup_armed_ = false;
  bool must_begin_catch_up_ = false;  // manager_ does not know of the catch-up in progress
  absl::Duration next_topic_check_;   // on the monotonic clock

  internal::Mutex mutex_;
  std::vector<StreamsDescription::Task> tasks_ ABSL_GUARDED_BY(mutex_);
  // The names of the source topics of each sub-topology.
  std::vector<std::vector<std::string>> topics_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::streams_internal
