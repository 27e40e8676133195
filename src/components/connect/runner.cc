#include "connect/runner.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "base/text.h"
#include "connect/sink_position.h"
#include "connect/source_transfer.h"
#include "eventlog/lineage.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kMaxBackoff = absl::Minutes(1);
// How long a step waits for records. The wait is bounded because the connector checks between steps
// whether its log is still the leader, and a sink checks whether it can commit more offsets.
// kShortWait applies while a caller is blocked in CatchUp.
constexpr absl::Duration kMaxWait = absl::Seconds(1);
constexpr absl::Duration kShortWait = absl::Milliseconds(10);
// Minimum interval between polls of an idle source.
constexpr absl::Duration kPollInterval = absl::Milliseconds(100);

// How often a standby checks whether the name is free.
constexpr absl::Duration kStandbyInterval = absl::Milliseconds(100);

// The runner whose task is executing on this thread.
thread_local const ConnectorRunner* current_runner = nullptr;

absl::Status CheckNotByTask(const ConnectorRunner* runner, std::string_view call) {
  if (current_runner != runner) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInCallback,
      fmt::format("{} must not be called from the connector's own task, because it would deadlock",
                  call));
}

}  // namespace

ConnectorRunner::ConnectorRunner(Log& log, ConnectorTask* task, std::unique_ptr<Transfer> transfer,
                                 const ConnectorOptions& options)
    : log_(log),
      clock_(log.options().clock),
      name_(options.name),
      may_stand_by_(options.standby),
      task_(task),
      transfer_(std::move(transfer)),
      retry_backoff_(options.retry_backoff),
      worker_(clock_) {}

ConnectorRunner::~ConnectorRunner() { log_.connectors()->Remove(this); }

ConnectorCounts ConnectorRunner::Count() {
  MutexLock lock(&mutex_);
  const bool is_standby = ReasonOf(description_.error) == ErrorReason::kGroupActive &&
                          description_.state == State::kFollowing;
  ConnectorCounts counts = {name_, description_.state == State::kRunning || is_standby,
                            description_.records, description_.dead_letters};
  if (backlog_.has_value()) {
    counts.backlog = backlog_->records;
    counts.backlog_age_seconds =
        std::max<int64_t>(absl::ToInt64Seconds(clock_->Now() - backlog_->oldest), 0);
  }
  return counts;
}

absl::Status ConnectorRunner::Start() {
  const NoCancellation no_cancellation;
  {
    MutexLock step(&step_mutex_);
    const absl::Status held = HoldName();
    if (!held.ok() && !(is_replaced_ && may_stand_by_)) return held;
    Enter(held.ok() ? State::kRunning : State::kFollowing, held);
  }
  log_.connectors()->Add(this);
  if (clock_->IsManual()) return absl::OkStatus();
  return worker_.Start("eventlog-conn", [this] {
    MutexLock step(&step_mutex_);
    return RunStep();
  });
}

absl::Duration ConnectorRunner::RunStep() {
  absl::Duration wait = worker_.is_serving() ? kShortWait : kMaxWait;
  if (worker_.BeginServing()) {
    wait = absl::ZeroDuration();
    transfer_->BeginCatchUp();
  }
  const absl::Duration begin = clock_->Monotonic();
  MoveResult moved;
  current_runner = this;
  const absl::Status status = OpenOrMove(wait, &moved);
  if (!status.ok() && std::exchange(is_open_, false)) transfer_->Stop();
  current_runner = nullptr;
  if (status.ok()) {  // update the state before CatchUp returns
    const absl::Status trouble = transfer_->Trouble();
    if (trouble.ok()) {
      has_reported_ = false;
      Enter(State::kRunning, absl::OkStatus());
    } else {
      EnterRetrying(trouble);
    }
  }
  RecordProgress(moved);
  if (!status.ok()) return std::max(BackoffAfter(status), moved.retry_after);
  backoff_ = absl::ZeroDuration();
  if (!moved.may_pause) return backoff_;
  return std::max(begin + kPollInterval - clock_->Monotonic(), absl::ZeroDuration());
}

absl::Status ConnectorRunner::OpenOrMove(absl::Duration wait, MoveResult* moved) {
  EVENTLOG_RETURN_IF_ERROR(log_.CheckUsable());
  EVENTLOG_RETURN_IF_ERROR(HoldName());
  if (!std::exchange(is_open_, true)) EVENTLOG_RETURN_IF_ERROR(Open());
  return transfer_->Move(wait, moved);
}

absl::Status ConnectorRunner::Open() {
  TaskContext context = {.name = name_};
  EVENTLOG_ASSIGN_OR_RETURN(context.lineage, LineageOf(*log_));
  EVENTLOG_ASSIGN_OR_RETURN(context.is_adopting, IsAdopting(*log_, name_));
  EVENTLOG_ASSIGN_OR_RETURN(context.offsets, log_->CommittedOffsets(name_));
  std::erase_if(context.offsets,
                [](const auto& offset) { return offset.topic == kSinkStateTopic; });
  EVENTLOG_ASSIGN_OR_RETURN(const std::string position, StoredPosition(&log_, name_));
  context.has_position =
      !position.empty() || std::any_of(context.offsets.begin(), context.offsets.end(),
                                       [](const auto& offset) { return offset.offset > 0; });
  task_->Initialize(context);
  EVENTLOG_RETURN_IF_ERROR(transfer_->Open(&member_));
  return context.is_adopting ? EndAdoption(*log_, name_) : absl::OkStatus();
}

absl::Status ConnectorRunner::HoldName() {
  absl::Status joined;
  if (!has_joined_) {
    absl::StatusOr<Consumer> member = log_->NewConsumer({.group = name_});
    joined = member.status();
    has_joined_ = member.ok();
    if (has_joined_) member_ = *std::move(member);
  } else if (HasLostName()) {
    if (std::exchange(is_open_, false)) transfer_->Stop();
    joined = member_.Rejoin();
  }
  is_replaced_ = ReasonOf(joined) == ErrorReason::kGroupActive;
  return joined;
}

absl::Duration ConnectorRunner::BackoffAfter(const absl::Status& error) {
  const absl::Status log = log_.CheckUsable();
  if (ReasonOf(log) == ErrorReason::kClosed) {
    Enter(State::kClosed, log);
    return absl::ZeroDuration();
  }
  if (ReasonOf(log) == ErrorReason::kNotLeader) {
    Enter(State::kFollowing, log);
    return kMaxWait;
  }
  if (is_replaced_ && may_stand_by_) {
    Enter(State::kFollowing, error);
    return kStandbyInterval;
  }
  if (is_replaced_) {
    const absl::Status replaced = MakeError(
        ErrorReason::kGroupActive, "stopped: another connector has taken its name in a failover");
    Enter(State::kClosed, replaced);
    Report(ToStd(replaced.message()));
    return absl::ZeroDuration();
  }
  if (ReasonOf(error) == ErrorReason::kGroupActive && HasLostName()) return absl::ZeroDuration();
  EnterRetrying(error);
  // Do not increase the backoff while the error is a missing topic, so that the connector starts
  // soon after the topic is created.
  const bool grows = ReasonOf(error) != ErrorReason::kUnknownTopic;
  // OutOfRange without a reason means that the sink's target system is reachable but temporarily
  // full. Use a lower maximum backoff in that case.
  constexpr int kFullTargetBackoffFactor = 8;
  const bool is_target_full = absl::IsOutOfRange(error) && ReasonOf(error) == ErrorReason::kNone;
  const absl::Duration longest = std::min(
      kMaxBackoff, is_target_full ? kFullTargetBackoffFactor * retry_backoff_ : kMaxBackoff);
  backoff_ = std::min(std::max(grows ? backoff_ * 2 : backoff_, retry_backoff_), longest);
  return backoff_;
}

void ConnectorRunner::EnterRetrying(const absl::Status& error) {
  if (worker_.has_ended()) return;  // Close has interrupted the task
  Enter(State::kRetrying, error);
  const bool is_fault = ReasonOf(error) != ErrorReason::kUnknownTopic;
  if (is_fault && !std::exchange(has_reported_, true)) Report(ToStd(error.message()));
}

void ConnectorRunner::Report(std::string_view what) {
  // If the observer calls Close, make that call fail instead of deadlocking.
  current_runner = this;
  log_.Report(LogEvent::Kind::kConnectorError, fmt::format("connector {}: {}", name_, what));
  current_runner = nullptr;
}

void ConnectorRunner::RecordProgress(const MoveResult& moved) {
  if (moved.records + moved.dead_letters > 0) backoff_ = absl::ZeroDuration();
  if (!moved.warning.empty()) Report(moved.warning);
  {
    MutexLock lock(&mutex_);
    if (!moved.warning.empty()) description_.warning = moved.warning;
    if (moved.backlog.has_value()) backlog_ = moved.backlog;
    description_.records += moved.records;
    description_.dead_letters += moved.dead_letters;
    if (moved.records > 0) description_.last_record = clock_->Now();
  }
  if (moved.caught_up) worker_.FinishServing();
}

void ConnectorRunner::Enter(State state, const absl::Status& error) {
  MutexLock lock(&mutex_);
  if (description_.state != state) description_.since = clock_->Now();
  description_.state = state;
  description_.error = OwnCopy(error);
  if (state == State::kFollowing) backlog_.reset();
  if (state == State::kClosed) worker_.End();
}

ConnectorDescription ConnectorRunner::Describe() {
  const absl::Status log = log_.CheckUsable();
  if (Forked()) return {.error = log};
  if (ReasonOf(log) == ErrorReason::kClosed && !worker_.has_ended()) Enter(State::kClosed, log);
  const int64_t lag = transfer_->Lag();
  MutexLock lock(&mutex_);
  ConnectorDescription now = description_;
  now.error = OwnCopy(description_.error);
  now.lag = backlog_.has_value() ? backlog_->records : lag;
  return now;
}

absl::Status ConnectorRunner::CatchUp(absl::Duration timeout) {
  if (Forked()) return log_.CheckUsable();
  EVENTLOG_RETURN_IF_ERROR(CheckNotByTask(this, "Connector::CatchUp"));
  const NoCancellation no_cancellation;
  const absl::Duration end = clock_->Monotonic() + timeout;
  const int64_t request = worker_.Ask();
  if (clock_->IsManual()) {
    RunStepsFor(request, end);
  } else {
    transfer_->WakeReader();
  }
  switch (worker_.Await(request, end)) {
    case Worker::Outcome::kCaughtUp:
      return absl::OkStatus();
    case Worker::Outcome::kEnded:
      return EndedError();
    case Worker::Outcome::kTimedOut:
      break;
  }
  MutexLock lock(&mutex_);
  return MakeError(
      ErrorReason::kTimedOut,
      fmt::format("timed out waiting for the connector to catch up{}{}",
                  description_.error.ok() ? "" : ": ", ToStd(description_.error.message())));
}

absl::Status ConnectorRunner::EndedError() {
  MutexLock lock(&mutex_);
  if (ReasonOf(description_.error) == ErrorReason::kGroupActive) return OwnCopy(description_.error);
  return MakeError(ErrorReason::kClosed, "the connector is closed");
}

void ConnectorRunner::RunStepsFor(int64_t request, absl::Duration end) {
  MutexLock step(&step_mutex_);
  while (!worker_.has_ended()) {
    const absl::Duration next = clock_->Monotonic() + RunStep();
    if (worker_.HasServed(request)) return;
    clock_->AdvanceTo(std::min(next, end));
    if (next > end) return;
  }
}

absl::Status ConnectorRunner::Close() {
  if (Forked()) return log_.CheckUsable();
  EVENTLOG_RETURN_IF_ERROR(CheckNotByTask(this, "Connector::Close"));
  const NoCancellation no_cancellation;
  MutexLock close(&close_mutex_);
  worker_.End();
  worker_.Join([this] { transfer_->Wakeup(); });
  MutexLock step(&step_mutex_);
  if (std::exchange(is_open_, false)) transfer_->Stop();
  Enter(State::kClosed, absl::OkStatus());
  return member_.Close();
}

}  // namespace eventlog::inline v1::internal
