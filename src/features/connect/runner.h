// The work of a connector, which a Supervisor runs, and its status.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "connect/shared_log.h"
#include "connect/transfer.h"
#include "eventlog/clock.h"
#include "eventlog/connector.h"
#include "eventlog/consumer.h"
#include "supervisor/supervisor.h"

namespace eventlog::inline v1::internal {

// Each step moves one batch of records, and first opens the transfer if necessary.
class ConnectorRunner final : public CountedConnector, private Supervised {
 public:
  // `transfer` owns `task`.
  ConnectorRunner(Log& log, ConnectorTask* task, std::unique_ptr<Transfer> transfer,
                  const ConnectorOptions& options);
  ~ConnectorRunner() override;  // requires a prior Close
  ConnectorRunner(const ConnectorRunner&) = delete;
  ConnectorRunner& operator=(const ConnectorRunner&) = delete;

  // These implement the Connector methods with the same names.
  absl::Status Start();
  ConnectorDescription Describe() EVENTLOG_LOCKS(mutex_);
  Supervisor* supervisor() { return &supervisor_; }
  ConnectorCounts Count() override;

 private:
  absl::Status Join(StepResult* result) override;
  bool HoldsName() override { return has_joined_ && !HasLostName(); }
  std::string TableId() override { return task_->TableId(); }
  std::optional<SourceBacklog> Backlog() override { return backlog_; }
  absl::Status Step(const StepRequest& request, StepResult* result) override EVENTLOG_LOCKS(mutex_);
  void Observe(const RunStatus& status) override;
  absl::Status Leave() override;
  void WakeReader() override { transfer_->WakeReader(); }
  void WakeAll() override { transfer_->Wakeup(); }

  absl::Status HoldName();
  bool HasLostName() const {
    return ReasonOf(member_.CheckMembership()) == ErrorReason::kGroupActive;
  }
  absl::Status OpenAndMove(absl::Duration wait, MoveResult* moved);
  absl::Status Open();
  absl::Status LoadPosition(TaskContext* context);
  void Disconnect();
  absl::Duration MaxBackoffAfter(const absl::Status& error) const;
  void RecordProgress(const MoveResult& moved) EVENTLOG_LOCKS(mutex_);
  void Report(std::string_view what);

  SharedLog log_;
  Clock* const clock_;
  // Its membership prevents a second connector with the same name from starting, and fences this
  // one if it is replaced.
  Consumer member_;
  const std::string name_;
  ConnectorTask* const task_;
  const std::unique_ptr<Transfer> transfer_;
  const absl::Duration retry_backoff_;
  Supervisor supervisor_;

  bool has_joined_ = false;
  bool is_open_ = false;
  bool has_reported_ = false;  // the observer has received an error since the last success
  absl::Duration next_adoption_check_;
  std::optional<SourceBacklog> backlog_;  // if the last step has counted it

  Mutex mutex_;
  // Without the supervisor's fields. `lag` is the last known backlog of a source.
  ConnectorDescription progress_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
