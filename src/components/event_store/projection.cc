#include "eventlog/projection.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "event_store/command_attempt.h"
#include "event_store/validation.h"
#include "event_store/view_updater.h"
#include "eventlog/interruptible.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
namespace {

constexpr absl::Duration kMaxBackoff = absl::Minutes(1);
constexpr absl::Duration kStandbyPause = absl::Milliseconds(100);

absl::Status CheckProjectionOptions(const ProjectionOptions& options) {
  if (options.apply == nullptr) return Invalid("ProjectionOptions::apply is not set");
  if (options.database != nullptr && options.name.empty()) {
    return Invalid("a projection with a database needs a name");
  }
  if (options.retry_backoff < absl::Milliseconds(1) || options.retry_backoff > kMaxBackoff) {
    return Invalid("retry_backoff must be 1 ms to 1 min");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the name of the projection", options.name));
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("max_poll_events", options.max_poll_events, 1));
  return CheckQuery(options.query);
}

}  // namespace

// The thread of a Projection. It decides when to retry, to wait for the name, and to stop.
class ProjectionRunner {
 public:
  using State = ProjectionDescription::State;

  ProjectionRunner(std::shared_ptr<Store> store, ProjectionOptions options)
      : store_(std::move(store)), options_(std::move(options)) {}
  ~ProjectionRunner() { Close(); }
  ProjectionRunner(const ProjectionRunner&) = delete;
  ProjectionRunner& operator=(const ProjectionRunner&) = delete;

  absl::Status Start() EVENTLOG_LOCKS(mutex_) {
    const absl::Status joined = Join().status();
    if (!joined.ok() && StateAfter(joined) != State::kStandby) return joined;
    Report(joined.ok() ? State::kRunning : State::kStandby, joined);
    return thread_.Start("eventlog-view", [this] { Run(); });
  }

  ProjectionDescription Describe() const {
    const internal::MutexLock lock(&mutex_);
    ProjectionDescription description = description_;
    description.error = internal::OwnCopy(description_.error);
    return description;
  }

  absl::Status CatchUp(absl::Duration timeout) {
    constexpr absl::Duration kSlice = absl::Milliseconds(10);
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store_->View());
    for (const absl::Duration start = Clock::System()->Monotonic();;) {
      const ProjectionDescription now = Describe();
      if (now.checkpoint >= view.head) return absl::OkStatus();
      if (now.state == State::kStopped) return now.error;
      if (now.state == State::kStandby &&
          AwaitCheckpoint(store_.get(), options_.name, view.head, absl::ZeroDuration()).ok()) {
        return absl::OkStatus();
      }
      const absl::Duration left = timeout - (Clock::System()->Monotonic() - start);
      if (left <= absl::ZeroDuration() || internal::IsInterrupted()) {
        return internal::MakeError(ErrorReason::kTimedOut,
                                   "the projection has not caught up" +
                                       (now.error.ok() ? "" : ": " + now.error.ToString()));
      }
      const internal::MutexLock lock(&mutex_);
      if (description_.checkpoint == now.checkpoint)
        changed_.WaitFor(&mutex_, std::min(left, kSlice));
    }
  }

  void Close() {
    const internal::MutexLock closing(&close_mutex_);
    {
      const internal::MutexLock lock(&mutex_);
      is_closed_ = true;
      if (updater_ != nullptr) updater_->Wakeup();
      changed_.NotifyAll();
    }
    if (thread_.joinable()) thread_.Join();
  }

 private:
  State StateAfter(const absl::Status& error) const {
    const ErrorReason reason = ReasonOf(error);
    if (reason == ErrorReason::kNotLeader) return State::kStandby;
    if (reason == ErrorReason::kGroupActive) {
      return options_.standby ? State::kStandby : State::kStopped;
    }
    const bool is_final =
        reason == ErrorReason::kLogTruncated || reason == ErrorReason::kBeyondHighWatermark ||
        reason == ErrorReason::kClosed || reason == ErrorReason::kReadOnly ||
        ReasonOf(store_->topic().EndOffset().status()) == ErrorReason::kUnknownTopic;
    return is_final ? State::kStopped : State::kRetrying;
  }

  // Returns the updater, and starts one if there is none.
  absl::StatusOr<ViewUpdater*> Join() EVENTLOG_LOCKS(mutex_) {
    int64_t checkpoint = kStartPosition;
    {
      const internal::MutexLock lock(&mutex_);
      if (updater_ != nullptr) return updater_.get();
      checkpoint = description_.checkpoint;
    }
    auto updater = std::make_unique<ViewUpdater>(store_, options_);
    EVENTLOG_RETURN_IF_ERROR(updater->Start());
    if (options_.name.empty()) EVENTLOG_RETURN_IF_ERROR(updater->Seek(checkpoint));
    const internal::MutexLock lock(&mutex_);
    if (is_closed_) updater->Wakeup();
    description_.checkpoint = updater->checkpoint();
    description_.state = State::kRunning;
    description_.error = absl::OkStatus();
    updater_ = std::move(updater);
    return updater_.get();
  }

  void Leave() EVENTLOG_LOCKS(mutex_) {
    std::unique_ptr<ViewUpdater> left;  // its destructor blocks
    const internal::MutexLock lock(&mutex_);
    left.swap(updater_);
  }

  void Report(State state, const absl::Status& error) EVENTLOG_LOCKS(mutex_) {
    const internal::MutexLock lock(&mutex_);
    description_.state = state;
    description_.error = internal::OwnCopy(error);
    changed_.NotifyAll();
  }

  // Applies one page, and returns the new state.
  State Step(absl::Status* error) EVENTLOG_LOCKS(mutex_) {
    const absl::StatusOr<ViewUpdater*> updater = Join();
    *error = updater.status();
    if (!updater.ok()) return StateAfter(*error);
    const absl::StatusOr<ViewUpdater::Progress> progress = (*updater)->Update();
    if (!progress.ok()) {
      Leave();
      // The next Join finds out whether another projection has taken over.
      const ErrorReason reason = ReasonOf(progress.status());
      if (reason == ErrorReason::kGroupActive || reason == ErrorReason::kWokenUp) {
        return State::kStandby;
      }
      return StateAfter(*error = progress.status());
    }
    *error = progress->handler_error;
    if (!error->ok()) return progress->is_final ? State::kStopped : State::kRetrying;
    const internal::MutexLock lock(&mutex_);
    description_.checkpoint = (*updater)->checkpoint();
    description_.events += progress->events;
    description_.skipped += progress->skipped;
    return State::kRunning;
  }

  // Returns false if the projection was closed.
  bool Pause(absl::Duration pause) EVENTLOG_LOCKS(mutex_) {
    const absl::Duration end = Clock::System()->Monotonic() + pause;
    const internal::MutexLock lock(&mutex_);
    for (; !is_closed_ && pause > absl::ZeroDuration();
         pause = end - Clock::System()->Monotonic()) {
      changed_.WaitFor(&mutex_, pause);
    }
    return !is_closed_;
  }

  void Run() EVENTLOG_LOCKS(mutex_) {
    absl::Status error;
    absl::Duration backoff = options_.retry_backoff;
    for (absl::Duration pause; Pause(pause);) {
      const State state = Step(&error);
      if (state == State::kStopped) break;
      Report(state, std::exchange(error, {}));
      pause = state == State::kRunning   ? absl::ZeroDuration()
              : state == State::kStandby ? kStandbyPause
                                         : backoff;
      backoff =
          state == State::kRetrying ? std::min(2 * backoff, kMaxBackoff) : options_.retry_backoff;
    }
    Leave();
    error.Update(internal::MakeError(ErrorReason::kClosed, "the projection is closed"));
    Report(State::kStopped, error);
  }

  const std::shared_ptr<Store> store_;
  const ProjectionOptions options_;
  internal::Mutex close_mutex_;
  internal::Thread thread_;
  mutable internal::Mutex mutex_;
  internal::CondVar changed_;
  std::unique_ptr<ViewUpdater> updater_ ABSL_GUARDED_BY(mutex_);  // only the thread updates with it
  ProjectionDescription description_ ABSL_GUARDED_BY(mutex_);
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace event_store_internal

absl::StatusOr<Projection> Projection::Start(const EventStore& store, ProjectionOptions options) {
  const std::shared_ptr<event_store_internal::Store>& state =
      event_store_internal::Store::Of(store);
  EVENTLOG_RETURN_IF_ERROR(CheckUsable(state.get()));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckProjectionOptions(options));
  Projection projection;
  projection.runner_ =
      std::make_unique<event_store_internal::ProjectionRunner>(state, std::move(options));
  EVENTLOG_RETURN_IF_ERROR(projection.runner_->Start());
  return projection;
}

Projection::Projection() = default;
Projection::~Projection() = default;
Projection::Projection(Projection&&) noexcept = default;
Projection& Projection::operator=(Projection&&) noexcept = default;

ProjectionDescription Projection::Describe() const {
  return runner_ == nullptr ? ProjectionDescription() : runner_->Describe();
}

absl::Status Projection::CatchUp(absl::Duration timeout) {
  if (runner_ != nullptr) return runner_->CatchUp(timeout);
  return internal::MakeError(ErrorReason::kClosed, "the projection is closed");
}

void Projection::Close() {
  if (runner_ != nullptr) runner_->Close();
}

}  // namespace eventlog::inline v1
