#include "eventlog/projection.h"

#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "event_store/command_attempt.h"
#include "event_store/validation.h"
#include "event_store/view_updater.h"
#include "supervisor/supervisor.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
namespace {

absl::Status CheckProjectionOptions(const ProjectionOptions& options) {
  if (options.apply == nullptr) return Invalid("ProjectionOptions::apply is not set");
  if (options.database != nullptr && options.name.empty()) {
    return Invalid("a projection with a database needs a name");
  }
  if (options.retry_backoff < absl::Milliseconds(1) ||
      options.retry_backoff > internal::Supervisor::kMaxBackoff) {
    return Invalid("retry_backoff must be 1 ms to 1 min");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the name of the projection", options.name));
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("max_poll_events", options.max_poll_events, 1));
  return CheckQuery(options.query);
}

}  // namespace

// The work of a Projection, which a Supervisor runs in real time, even if the log has a manual
// clock.
class ProjectionRunner final : private internal::Supervised {
 public:
  ProjectionRunner(std::shared_ptr<Store> store, ProjectionOptions options)
      : store_(std::move(store)),
        options_(std::move(options)),
        supervisor_(store_->log(), this,
                    {.name = options_.name,
                     .kind = "view",
                     .noun = "projection",
                     .thread_name = "eventlog-view",
                     .clock = Clock::System(),
                     .first_backoff = options_.retry_backoff,
                     .may_stand_by = options_.standby}) {}
  ~ProjectionRunner() override { Close(); }
  ProjectionRunner(const ProjectionRunner&) = delete;
  ProjectionRunner& operator=(const ProjectionRunner&) = delete;

  absl::Status Start() {
    internal::StepResult ignored;
    absl::Status started = supervisor_.Start(Join(&ignored));
    if (!started.ok()) Leave().IgnoreError();
    return started;
  }

  ProjectionDescription Describe() {
    internal::RunStatus status = supervisor_.Describe();
    if (status.state == internal::RunStatus::State::kStopped) {
      status.error.Update(internal::MakeError(ErrorReason::kClosed, "the projection is closed"));
    }
    const internal::MutexLock lock(&mutex_);
    ProjectionDescription description = progress_;
    description.state = static_cast<ProjectionDescription::State>(status.state);
    description.error = std::move(status.error);
    return description;
  }

  absl::Status CatchUp(absl::Duration timeout) {
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store_->View());
    return supervisor_.Await(timeout, [&] {
      const ProjectionDescription now = Describe();
      return now.checkpoint >= view.head ||
             (now.state == ProjectionDescription::State::kStandby &&
              AwaitCheckpoint(store_.get(), options_.name, view.head, absl::ZeroDuration()).ok());
    });
  }

  void Close() { supervisor_.Close().IgnoreError(); }

 private:
  // An updater that has failed keeps the name until the retry replaces it.
  absl::Status Join(internal::StepResult* result) override {
    if (updater_ != nullptr && !has_failed_) return absl::OkStatus();
    SetUpdater(nullptr);
    auto updater = std::make_unique<ViewUpdater>(store_, options_);
    absl::Status started = updater->Start();
    if (started.ok() && options_.name.empty()) started = updater->Seek(Describe().checkpoint);
    SetUpdater(std::move(updater));
    if (!started.ok()) return Fail(started, result);
    has_failed_ = false;
    RecordProgress({});
    return started;
  }

  bool HoldsName() override { return updater_ != nullptr && updater_->HoldsName(); }

  absl::Status Step(const internal::StepRequest& request, internal::StepResult* result) override {
    // A wait with a timeout would advance a manual clock.
    const bool waits_for_ever = store_->clock()->IsManual() && request.wait > absl::ZeroDuration();
    const absl::StatusOr<ViewUpdater::Progress> progress =
        updater_->Update(waits_for_ever ? absl::InfiniteDuration() : request.wait);
    if (!progress.ok()) return Fail(progress.status(), result);
    if (progress->handler_error.ok()) {
      RecordProgress(*progress);
    } else {
      result->is_final = result->releases_name = progress->is_final;
      result->failing = {{store_->name(), 0, ActualOffset(progress->handler_error).value_or(0)}};
    }
    return progress->handler_error;
  }

  absl::Status Fail(const absl::Status& error, internal::StepResult* result) {
    has_failed_ = true;
    const ErrorReason reason = ReasonOf(error);
    result->is_final = result->releases_name =
        reason == ErrorReason::kLogTruncated || reason == ErrorReason::kBeyondHighWatermark ||
        reason == ErrorReason::kClosed || reason == ErrorReason::kReadOnly ||
        ReasonOf(store_->topic().EndOffset().status()) == ErrorReason::kUnknownTopic;
    return error;
  }

  absl::Status Leave() override {
    SetUpdater(nullptr);
    return absl::OkStatus();
  }

  void WakeReader() override {
    const internal::MutexLock lock(&mutex_);
    if (updater_ != nullptr) updater_->Wakeup();
  }

  // The old updater is destroyed without the lock, because its destructor blocks.
  void SetUpdater(std::unique_ptr<ViewUpdater> updater) EVENTLOG_LOCKS(mutex_) {
    const internal::MutexLock lock(&mutex_);
    updater_.swap(updater);
  }

  void RecordProgress(const ViewUpdater::Progress& progress) EVENTLOG_LOCKS(mutex_) {
    const internal::MutexLock lock(&mutex_);
    progress_.checkpoint = updater_->checkpoint();
    progress_.events += progress.events;
    progress_.skipped += progress.skipped;
  }

  const std::shared_ptr<Store> store_;
  const ProjectionOptions options_;
  internal::Supervisor supervisor_;
  bool has_failed_ = false;
  internal::Mutex mutex_;
  std::unique_ptr<ViewUpdater> updater_;  // replaced under mutex_, which WakeReader holds
  ProjectionDescription progress_ ABSL_GUARDED_BY(mutex_);  // without the supervisor's fields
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
