#include "supervisor/supervisor.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/must_leak.h"
#include "base/no_cancellation.h"
#include "base/text.h"
#include "eventlog/interruptible.h"
#include "eventlog/random.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// How long a step waits for records. The wait is bounded because the work checks between steps
// whether it still has its name, and whether its log is still the leader.
constexpr absl::Duration kMaxWait = absl::Seconds(1);
constexpr absl::Duration kShortWait = absl::Milliseconds(10);  // while a caller is waiting
constexpr absl::Duration kStandbyInterval = absl::Milliseconds(100);

// The supervisor whose step is executing on this thread.
thread_local const Supervisor* stepping_supervisor = nullptr;

// Shortens a backoff by up to a quarter, so that the runners that one outage has stopped do not all
// retry simultaneously.
absl::Duration WithJitter(absl::Duration backoff) {
  char byte = 0;
  Random::System()->Fill(absl::MakeSpan(&byte, 1));
  return backoff - backoff * static_cast<unsigned char>(byte) / 1024;
}

}  // namespace

Supervisor::Supervisor(const Log& log, Supervised* work, SupervisorOptions options)
    : log_(log.NewHandle()),
      work_(work),
      options_(std::move(options)),
      worker_(options_.clock),
      backoff_(options_.first_backoff, kMaxBackoff) {}

bool Supervisor::MustLeak() const { return internal::MustLeak(log_) || Forked(); }

bool Supervisor::Forked() const { return ReasonOf(log_.CheckWritable()) == ErrorReason::kForked; }

absl::Status Supervisor::Start(const absl::Status& joined) {
  const NoCancellation no_cancellation;
  const bool stands_by = ReasonOf(joined) == ErrorReason::kNotLeader ||
                         (ReasonOf(joined) == ErrorReason::kGroupActive && options_.may_stand_by);
  if (!joined.ok() && !stands_by) return joined;
  {
    MutexLock step(&step_mutex_);
    Enter(stands_by ? State::kStandby : State::kRunning, joined);
    StoreHealth(Current());
    must_store_close_ = true;
  }
  if (options_.driver != SupervisorOptions::Driver::kThread) return absl::OkStatus();
  return worker_.Start(options_.thread_name, [this] {
    MutexLock step(&step_mutex_);
    return RunStep();
  });
}

absl::Duration Supervisor::RunStep() {
  StepRequest request = {.begins_catch_up = worker_.BeginServing(),
                         .is_catching_up = worker_.is_serving()};
  // A step that may end an error or a standby does not wait, so that the state changes promptly.
  if (!request.begins_catch_up && Current().state == State::kRunning) {
    request.wait = request.is_catching_up ? kShortWait : kMaxWait;
  }
  const Supervisor* const outer = std::exchange(stepping_supervisor, this);
  StepResult result;
  absl::Status status = work_->Join(&result);
  const bool is_replaced = ReasonOf(status) == ErrorReason::kGroupActive;
  // The work must see the beginning of a catch-up.
  if (!status.ok() && request.begins_catch_up) worker_.AbandonServing();
  if (status.ok()) status = work_->Step(request, &result);
  // Retention follows the position of a runner that has replaced this one, so nothing is lost.
  if (ReasonOf(status) == ErrorReason::kBelowLogStart && HasMissedReplacement()) {
    status = MakeError(ErrorReason::kGroupActive, "it has lost its name in a failover");
    result = {};
  }
  if (status.ok() || result.has_progressed) backoff_.Reset();
  const RunStatus now = StatusAfter(status, is_replaced, result);
  if (!status.ok()) CountTries(&result.failing);
  failing_ = std::move(result.failing);
  // Whoever sees the new state also finds it in the log, and finds a released name free.
  const bool leaves = !status.ok() && result.releases_name;
  StoreHealth(leaves && now.state == State::kRetrying ? RunStatus{State::kStopped, now.error}
                                                      : now);
  if (leaves) work_->Leave().IgnoreError();
  Enter(now.state, now.error);
  work_->Observe(now);
  stepping_supervisor = outer;
  if (result.has_caught_up) worker_.FinishServing();
  if (now.state == State::kStopped) worker_.End();
  {
    MutexLock lock(&mutex_);
    ++steps_;
    stepped_.NotifyAll();
  }
  if (status.ok()) return result.pause;
  if (now.state == State::kStandby) return kStandbyInterval;
  if (now.state != State::kRetrying) return absl::ZeroDuration();
  const absl::Duration backoff = backoff_.Next(result.max_backoff);
  const bool is_real_time = options_.driver == SupervisorOptions::Driver::kThread;
  return std::max(is_real_time ? WithJitter(backoff) : backoff, result.pause);
}

bool Supervisor::HasMissedReplacement() {
  if (options_.name.empty()) return false;
  // A guest that was suspended learns of it only from the owner, which this call waits for.
  log_.DescribeGroup(options_.name).IgnoreError();
  return !work_->HoldsName();
}

RunStatus Supervisor::StatusAfter(const absl::Status& step, bool is_replaced,
                                  const StepResult& result) {
  if (step.ok()) return {result.trouble.ok() ? State::kRunning : State::kRetrying, result.trouble};
  const absl::Status log = log_.CheckWritable();
  const bool has_name = !options_.name.empty();
  if (ReasonOf(log) == ErrorReason::kClosed) return {State::kStopped, log};
  if ((ReasonOf(log) == ErrorReason::kNotLeader && has_name) ||
      (is_replaced && options_.may_stand_by)) {
    return {State::kStandby, step};
  }
  if (is_replaced) {
    return {State::kStopped,
            MakeError(ErrorReason::kGroupActive,
                      fmt::format("stopped: another {} has taken its name", options_.noun))};
  }
  if (result.is_final) return {State::kStopped, step};
  // The next Join finds out whether another runner has taken over.
  const bool has_lost_name =
      ReasonOf(step) == ErrorReason::kGroupActive && has_name && !work_->HoldsName();
  const bool is_interrupted_by_close = worker_.has_ended();
  return has_lost_name || is_interrupted_by_close ? Current() : RunStatus{State::kRetrying, step};
}

void Supervisor::Enter(State state, const absl::Status& error) {
  MutexLock lock(&mutex_);
  if (status_.state == State::kStopped && has_started_) return;
  has_started_ = true;
  if (status_.state != state) status_.since = options_.clock->Now();
  status_.state = state;
  status_.error = OwnCopy(error);
}

RunStatus Supervisor::Current() {
  MutexLock lock(&mutex_);
  return {status_.state, OwnCopy(status_.error), status_.since};
}

RunStatus Supervisor::Describe() {
  const absl::Status log = log_.CheckWritable();
  if (ReasonOf(log) == ErrorReason::kForked) return {.error = log};
  if (ReasonOf(log) == ErrorReason::kClosed) {  // the work may be in a long backoff
    Enter(State::kStopped, log);
    worker_.Ask();
  }
  return Current();
}

void Supervisor::CountTries(std::vector<FailingRecord>* failing) const {
  for (FailingRecord& record : *failing) {
    const auto before = std::find_if(failing_.begin(), failing_.end(), [&](const auto& other) {
      return other.offset == record.offset && other.partition == record.partition &&
             other.topic == record.topic;
    });
    if (before != failing_.end()) record.tries = std::max(record.tries, before->tries + 1);
  }
}

// Ignores errors, because the next step stores the report again.
void Supervisor::StoreHealth(const RunStatus& status) {
  if (options_.name.empty() || status.state == State::kStandby || !work_->HoldsName()) return;
  using Stored = HealthReport::State;
  HealthReport report = {.name = options_.name,
                         .kind = options_.kind,
                         .table_id = work_->TableId(),
                         .backlog = work_->Backlog()};
  if (!status.error.ok()) {
    report.state = status.state == State::kStopped ? Stored::kStopped : Stored::kRetrying;
    report.error = ToStd(status.error.message());
    if (ReasonOf(status.error) != ErrorReason::kNone) {
      report.reason = ErrorReasonName(ReasonOf(status.error));
    }
    report.records = failing_;
  } else if (status.state == State::kStopped) {
    report.state = Stored::kClosed;
  }
  ReportHealth(log_, report).IgnoreError();
}

absl::Status Supervisor::CheckMayWait(std::string_view call) const {
  if (Forked()) return log_.CheckWritable();
  if (stepping_supervisor != this) return absl::OkStatus();
  return MakeError(ErrorReason::kInCallback,
                   fmt::format("{} must not be called from the {}'s own task or handler, because "
                               "it would deadlock",
                               call, options_.noun));
}

absl::Status Supervisor::NotCaughtUpError() {
  RunStatus status = Current();
  if (status.state == State::kStopped && !status.error.ok()) return std::move(status.error);
  if (worker_.has_ended()) {
    return MakeError(ErrorReason::kClosed, fmt::format("the {} is closed", options_.noun));
  }
  return MakeError(ErrorReason::kTimedOut,
                   fmt::format("timed out waiting for the {} to catch up{}{}", options_.noun,
                               status.error.ok() ? "" : ": ", ToStd(status.error.message())));
}

absl::Status Supervisor::CatchUp(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(CheckMayWait("CatchUp"));
  const NoCancellation no_cancellation;
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  const int64_t request = worker_.Ask();
  if (options_.driver != SupervisorOptions::Driver::kThread) return RunStepsFor(request, end);
  work_->WakeReader();
  const bool has_caught_up = worker_.Await(request, end) == Worker::Outcome::kCaughtUp;
  return has_caught_up ? absl::OkStatus() : NotCaughtUpError();
}

absl::Status Supervisor::RunStepsFor(int64_t request, absl::Duration end) {
  MutexLock step(&step_mutex_);
  Clock* const clock = options_.clock;
  while (!worker_.has_ended()) {
    const absl::Duration pause = RunStep();
    if (worker_.HasServed(request)) return absl::OkStatus();
    if (options_.driver == SupervisorOptions::Driver::kFailingCatchUp) {
      EVENTLOG_RETURN_IF_ERROR(Current().error);
      if (clock->Monotonic() >= end) break;
    } else {
      const absl::Duration next = clock->Monotonic() + pause;
      clock->AdvanceTo(std::min(next, end));
      if (next > end) break;
    }
  }
  return NotCaughtUpError();
}

absl::Status Supervisor::Await(absl::Duration timeout, absl::FunctionRef<bool()> is_done) {
  EVENTLOG_RETURN_IF_ERROR(CheckMayWait("CatchUp"));
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  for (int64_t seen_steps = -1;;) {
    const bool has_ended = worker_.has_ended();  // first: the last step may have reached the goal
    if (is_done()) return absl::OkStatus();
    const absl::Duration left = end - options_.clock->Monotonic();
    if (has_ended || left <= absl::ZeroDuration() || IsInterrupted()) return NotCaughtUpError();
    MutexLock lock(&mutex_);
    if (steps_ == seen_steps) stepped_.WaitFor(&mutex_, std::min(left, kShortWait));
    seen_steps = steps_;
  }
}

absl::Status Supervisor::Close() {
  EVENTLOG_RETURN_IF_ERROR(CheckMayWait("Close"));
  const NoCancellation no_cancellation;
  MutexLock close(&close_mutex_);
  worker_.End();
  worker_.Join([this] { work_->WakeAll(); });
  MutexLock step(&step_mutex_);
  if (std::exchange(must_store_close_, false)) StoreHealth({.state = State::kStopped});
  absl::Status left = work_->Leave();
  Enter(State::kStopped, absl::OkStatus());
  return left;
}

}  // namespace eventlog::inline v1::internal
