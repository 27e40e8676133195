// Runs a connector: its thread, its backoff after errors, and its status.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/must_leak.h"
#include "base/mutex.h"
#include "base/worker.h"
#include "connect/shared_log.h"
#include "connect/transfer.h"
#include "eventlog/clock.h"
#include "eventlog/connector.h"
#include "eventlog/consumer.h"

namespace eventlog::inline v1::internal {

// The runner works in steps. Each step opens the transfer or moves one batch of records. A
// dedicated thread runs the steps; if the log has a manual clock, CatchUp runs them instead.
class ConnectorRunner final : public CountedConnector {
 public:
  // `transfer` owns `task`.
  ConnectorRunner(Log& log, ConnectorTask* task, std::unique_ptr<Transfer> transfer,
                  const ConnectorOptions& options);
  ~ConnectorRunner() override;  // requires a prior Close
  ConnectorRunner(const ConnectorRunner&) = delete;
  ConnectorRunner& operator=(const ConnectorRunner&) = delete;

  // Takes the name and starts the thread. Fails like Connector::Start.
  absl::Status Start() EVENTLOG_LOCKS(step_mutex_) EVENTLOG_LOCKS(mutex_);
  // These implement the Connector methods with the same names.
  ConnectorDescription Describe() EVENTLOG_LOCKS(mutex_);
  absl::Status CatchUp(absl::Duration timeout) EVENTLOG_LOCKS(step_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status Close() EVENTLOG_LOCKS(mutex_);
  // Whether this process is a forked child, in which the runner is unusable.
  bool MustLeak() { return internal::MustLeak(*log_) || Forked(); }
  bool Forked() { return ReasonOf(log_->CheckWritable()) == ErrorReason::kForked; }
  ConnectorCounts Count() override;

 private:
  using State = ConnectorDescription::State;

  // Runs one step and returns how long to wait before the next.
  absl::Duration RunStep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status OpenOrMove(absl::Duration wait, MoveResult* moved)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  absl::Status Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  // Joins the group that has the connector's name, unless this connector is still its member.
  absl::Status HoldName() ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  absl::Duration BackoffAfter(const absl::Status& error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void RecordProgress(const MoveResult& moved) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void Enter(State state, const absl::Status& error) EVENTLOG_LOCKS(mutex_);
  // Enters the state kRetrying. Reports the error to the log's observer, unless an error was
  // already reported and the connector has not recovered since.
  void EnterRetrying(const absl::Status& error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void Report(std::string_view what) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  bool HasLostName() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_) {
    return ReasonOf(member_.CheckMembership()) == ErrorReason::kGroupActive;
  }
  absl::Status EndedError() EVENTLOG_LOCKS(mutex_);
  // Serves one CatchUp request on the calling thread.
  void RunStepsFor(int64_t request, absl::Duration end) EVENTLOG_LOCKS(step_mutex_)
      EVENTLOG_LOCKS(mutex_);

  SharedLog log_;
  Clock* const clock_;
  // Its membership prevents a second connector with the same name from starting, and fences this
  // one if it is replaced.
  Consumer member_;
  const std::string name_;
  const bool may_stand_by_;
  ConnectorTask* const task_;
  const std::unique_ptr<Transfer> transfer_;
  const absl::Duration retry_backoff_;
  Worker worker_;

  Mutex step_mutex_;  // held during a step; acquired before mutex_
  bool has_joined_ ABSL_GUARDED_BY(step_mutex_) = false;
  bool is_open_ ABSL_GUARDED_BY(step_mutex_) = false;
  bool is_replaced_ ABSL_GUARDED_BY(step_mutex_) = false;  // another connector has the name
  absl::Duration backoff_ ABSL_GUARDED_BY(step_mutex_) = absl::ZeroDuration();  // the last backoff
  // an error was reported since the last success
  bool has_reported_ ABSL_GUARDED_BY(step_mutex_) = false;

  Mutex mutex_;
  ConnectorDescription description_ ABSL_GUARDED_BY(mutex_);
  std::optional<Backlog> backlog_ ABSL_GUARDED_BY(mutex_);
  Mutex close_mutex_;  // acquired before the other locks
};

}  // namespace eventlog::inline v1::internal
