#include "connect/runner.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kLongestPause = absl::Minutes(1);
// How long a turn waits for records. In between the connector looks whether its log still leads,
// and a sink whether something has become safe. Short while somebody waits in CatchUp.
constexpr absl::Duration kLongestWait = absl::Seconds(1);
constexpr absl::Duration kShortWait = absl::Milliseconds(10);
// The least time between two looks at a source that has nothing.
constexpr absl::Duration kLookInterval = absl::Milliseconds(100);

// The runner whose task is called on this thread.
thread_local const ConnectorRunner* running_here = nullptr;

absl::Status CheckNotByTask(const ConnectorRunner* runner, std::string_view call) {
  if (running_here != runner) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInCallback,
      fmt::format("{} was called by the connector's own task, for which it would wait", call));
}

}  // namespace

ConnectorRunner::ConnectorRunner(Log& log, Consumer member, std::unique_ptr<Transfer> transfer,
                                 absl::Duration retry_backoff)
    : log_(log),
      clock_(log.options().clock),
      member_(std::move(member)),
      name_(member_.GroupMetadata().group),
      transfer_(std::move(transfer)),
      retry_backoff_(retry_backoff),
      worker_(clock_) {
  Enter(State::kRunning, absl::OkStatus());
  log_.connectors()->Add(this);
}

ConnectorRunner::~ConnectorRunner() { log_.connectors()->Remove(this); }

ConnectorCounts ConnectorRunner::Count() {
  MutexLock lock(&mutex_);
  return {name_, now_.state == State::kRunning, now_.records, now_.dead_letters};
}

absl::Status ConnectorRunner::Start() {
  if (clock_->IsManual()) return absl::OkStatus();
  return worker_.Start([this] {
    MutexLock turn(&turn_mutex_);
    return TakeTurn();
  });
}

absl::Duration ConnectorRunner::TakeTurn() {
  absl::Duration wait = worker_.is_serving() ? kShortWait : kLongestWait;
  if (worker_.BeginServing()) {
    wait = absl::ZeroDuration();
    transfer_->BeginCatchUp();
  }
  const absl::Duration begin = clock_->Monotonic();
  Moved moved;
  running_here = this;
  const absl::Status status = OpenOrMove(wait, &moved);
  if (!status.ok() && std::exchange(is_open_, false)) transfer_->Stop();
  running_here = nullptr;
  if (status.ok()) {  // before CatchUp returns
    const absl::Status trouble = transfer_->Trouble();
    if (trouble.ok()) {
      has_reported_ = false;
      Enter(State::kRunning, absl::OkStatus());
    } else {
      EnterRetrying(trouble);
    }
  }
  Note(moved);
  if (!status.ok()) return PauseAfter(status);
  pause_ = absl::ZeroDuration();
  if (!moved.may_pause) return pause_;
  return std::max(begin + kLookInterval - clock_->Monotonic(), absl::ZeroDuration());
}

absl::Status ConnectorRunner::OpenOrMove(absl::Duration wait, Moved* moved) {
  EVENTLOG_RETURN_IF_ERROR(log_.CheckUsable());
  if (!std::exchange(is_open_, true)) EVENTLOG_RETURN_IF_ERROR(transfer_->Open());
  return transfer_->Move(wait, moved);
}

absl::Duration ConnectorRunner::PauseAfter(const absl::Status& error) {
  const absl::Status log = log_.CheckUsable();
  if (ReasonOf(log) == ErrorReason::kClosed) {
    Enter(State::kClosed, log);
    return absl::ZeroDuration();
  }
  if (ReasonOf(log) == ErrorReason::kNotLeader) {
    Enter(State::kFollowing, log);
    return kLongestWait;
  }
  EnterRetrying(error);
  // A topic that does not exist yet is no reason to be late when it does.
  const bool grows = ReasonOf(error) != ErrorReason::kUnknownTopic;
  // Nor is a target that answers, and has no room yet.
  constexpr int kMostForRoom = 8;
  const bool lacks_room = absl::IsOutOfRange(error) && ReasonOf(error) == ErrorReason::kNone;
  const absl::Duration longest =
      std::min(kLongestPause, lacks_room ? kMostForRoom * retry_backoff_ : kLongestPause);
  pause_ = std::min(std::max(grows ? pause_ * 2 : pause_, retry_backoff_), longest);
  return pause_;
}

void ConnectorRunner::EnterRetrying(const absl::Status& error) {
  if (worker_.has_ended()) return;  // Close has interrupted the task
  Enter(State::kRetrying, error);
  const bool is_fault = ReasonOf(error) != ErrorReason::kUnknownTopic;
  if (is_fault && !std::exchange(has_reported_, true)) Report(ToStd(error.message()));
}

void ConnectorRunner::Report(std::string_view what) {
  running_here = this;  // an observer that closed the connector would wait for itself
  log_.Report(LogEvent::Kind::kConnectorError, fmt::format("connector {}: {}", name_, what));
  running_here = nullptr;
}

void ConnectorRunner::Note(const Moved& moved) {
  if (moved.records + moved.dead_letters > 0) pause_ = absl::ZeroDuration();
  if (!moved.warning.empty()) Report(moved.warning);
  {
    MutexLock lock(&mutex_);
    if (!moved.warning.empty()) now_.warning = moved.warning;
    now_.records += moved.records;
    now_.dead_letters += moved.dead_letters;
    if (moved.records > 0) now_.last_record = clock_->Now();
  }
  if (moved.caught_up) worker_.FinishServing();
}

void ConnectorRunner::Enter(State state, const absl::Status& error) {
  MutexLock lock(&mutex_);
  if (now_.state != state) now_.since = clock_->Now();
  now_.state = state;
  now_.error = OwnCopy(error);
  if (state == State::kClosed) worker_.End();
}

ConnectorDescription ConnectorRunner::Describe() {
  const absl::Status log = log_.CheckUsable();
  if (Forked()) return {.error = log};
  if (ReasonOf(log) == ErrorReason::kClosed && !worker_.has_ended()) Enter(State::kClosed, log);
  const int64_t lag = transfer_->Lag();
  MutexLock lock(&mutex_);
  ConnectorDescription now = now_;
  now.error = OwnCopy(now_.error);
  now.lag = lag;
  return now;
}

absl::Status ConnectorRunner::CatchUp(absl::Duration timeout) {
  if (Forked()) return log_.CheckUsable();
  EVENTLOG_RETURN_IF_ERROR(CheckNotByTask(this, "Connector::CatchUp"));
  const absl::Duration end = clock_->Monotonic() + timeout;
  const int64_t request = worker_.Ask();
  if (clock_->IsManual()) {
    TakeTurnsFor(request, end);
  } else {
    transfer_->WakeReader();
  }
  switch (worker_.Await(request, end)) {
    case Worker::Outcome::kCaughtUp:
      return absl::OkStatus();
    case Worker::Outcome::kEnded:
      return MakeError(ErrorReason::kClosed, "the connector is closed");
    case Worker::Outcome::kTimedOut:
      break;
  }
  MutexLock lock(&mutex_);
  return MakeError(ErrorReason::kTimedOut,
                   fmt::format("the connector has not caught up{}{}", now_.error.ok() ? "" : ": ",
                               ToStd(now_.error.message())));
}

void ConnectorRunner::TakeTurnsFor(int64_t request, absl::Duration end) {
  MutexLock turn(&turn_mutex_);
  while (!worker_.has_ended()) {
    const absl::Duration next = clock_->Monotonic() + TakeTurn();
    if (worker_.HasServed(request)) return;
    clock_->AdvanceTo(std::min(next, end));
    if (next > end) return;
  }
}

absl::Status ConnectorRunner::Close() {
  if (Forked()) return log_.CheckUsable();
  EVENTLOG_RETURN_IF_ERROR(CheckNotByTask(this, "Connector::Close"));
  MutexLock close(&close_mutex_);
  worker_.End();
  worker_.Join([this] { transfer_->Wakeup(); });
  MutexLock turn(&turn_mutex_);
  if (std::exchange(is_open_, false)) transfer_->Stop();
  Enter(State::kClosed, absl::OkStatus());
  return member_.Close();
}

}  // namespace eventlog::inline v1::internal
