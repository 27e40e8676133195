#include "eventlog/projection.h"

#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "event_store/checkpoint_wait.h"
#include "event_store/command_attempt.h"
#include "event_store/validation.h"
#include "event_store/view_updater.h"
#include "eventlog/internal/leadership.h"
#include "supervisor/supervisor.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
namespace {

constexpr absl::Duration kManualClockPause = absl::Milliseconds(2);
constexpr absl::Duration kPurgeWait = absl::Seconds(1);
constexpr absl::Duration kMaxRefusalBackoff = absl::Seconds(5);  // until it notices the remedy

absl::Status CheckProjectionOptions(const ProjectionOptions& options) {
  if ((options.apply == nullptr) == (options.apply_page == nullptr)) {
    return Invalid("set either ProjectionOptions::apply or apply_page");
  }
  if ((options.version != 1 || options.reset != nullptr) && options.name.empty()) {
    return Invalid("a projection with a version or a reset handler needs a name");
  }
  if (options.database != nullptr && options.name.empty()) {
    return Invalid("a projection with a database needs a name");
  }
  if (options.local && (options.database == nullptr || !options.dead_letter_topic.empty())) {
    return Invalid("a local projection needs a database, and cannot have a dead_letter_topic");
  }
  if (options.retry_backoff < absl::Milliseconds(1) ||
      options.retry_backoff > internal::Supervisor::kMaxBackoff) {
    return Invalid("retry_backoff must be 1 ms to 1 min");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the name of the projection", options.name));
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("max_poll_events", options.max_poll_events, 1));
  return CheckQuery(options.query);
}

bool IsStandby(const absl::Status& joined) {
  return ReasonOf(joined) == ErrorReason::kNotLeader ||
         ReasonOf(joined) == ErrorReason::kGroupActive;
}

bool IsLostHistory(const absl::Status& error) {
  return ReasonOf(error) == ErrorReason::kLogTruncated ||
         ReasonOf(error) == ErrorReason::kBeyondHighWatermark;
}

}  // namespace

// The work of a Projection, which a Supervisor runs in real time, even if the log has a manual
// clock.
class ProjectionRunner final : private internal::Supervised {
 public:
  ProjectionRunner(const EventStore& store, ProjectionOptions options)
      : store_(Store::Of(store)),
        options_(std::move(options)),
        coordinator_(store, {options_.name, options_.version, options_.query,
                             options_.reset != nullptr, options_.local}),
        supervisor_(store_->log(), this,
                    {.name = options_.local ? "" : options_.name,
                     .kind = "view",
                     .noun = "projection",
                     .thread_name = "eventlog-view",
                     .clock = Clock::System(),
                     .first_backoff = options_.retry_backoff,
                     .may_stand_by = options_.standby}) {}
  ~ProjectionRunner() override { Close(); }
  ProjectionRunner(const ProjectionRunner&) = delete;
  ProjectionRunner& operator=(const ProjectionRunner&) = delete;

  absl::Status Start() EVENTLOG_LOCKS(mutex_) {
    if (!options_.name.empty()) {
      EVENTLOG_RETURN_IF_ERROR(coordinator_.CheckName());
      if (options_.standby) EVENTLOG_RETURN_IF_ERROR(coordinator_.Announce());
      if (options_.database != nullptr) EVENTLOG_RETURN_IF_ERROR(coordinator_.RequestCheck());
    }
    if (options_.local || (options_.database != nullptr && internal::IsReplicated(store_->log()))) {
      own_view_ = store_->own_views()->Add(options_.name, options_.query, options_.local);
    }
    internal::StepResult ignored;
    const absl::Status joined = Join(&ignored);
    if (own_view_ != nullptr && IsStandby(joined)) {
      EVENTLOG_RETURN_IF_ERROR(updater_->MarkUnused());
    }
    // A worker of an old release must be able to restart while a new one is being deployed.
    const bool retries = (options_.standby && IsRefusal(joined)) || IsBehindView(joined);
    if (retries) SetUpdater(nullptr);
    absl::Status started = supervisor_.Start(retries ? absl::OkStatus() : joined);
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
    const bool has_group = HasGroup(*store_, options_);
    WakeReader();  // so that it notices a request to rebuild
    return supervisor_.Await(timeout, [&] {
      const ProjectionDescription now = Describe();
      if (!has_group) return now.checkpoint >= view.head;
      return (now.checkpoint >= view.head || now.state == ProjectionDescription::State::kStandby) &&
             AwaitCheckpoint(store_.get(), options_.name, view.head, absl::ZeroDuration()).ok();
    });
  }

  void Close() EVENTLOG_LOCKS(mutex_) {
    if (supervisor_.Forked() || !supervisor_.Close().ok()) return;
    const internal::MutexLock lock(&mutex_);
    own_view_.reset();
  }

 private:
  // An updater that has failed keeps the name until the retry replaces it.
  absl::Status Join(internal::StepResult* result) override EVENTLOG_LOCKS(mutex_) {
    if (updater_ != nullptr && !has_failed_) return absl::OkStatus();
    SetUpdater(nullptr);
    has_joined_as_follower_ = !internal::LeaderTerm(store_->log()).ok();
    auto updater = std::make_unique<ViewUpdater>(store_, options_,
                                                 options_.name.empty() ? nullptr : &coordinator_);
    absl::Status started = updater->Start(Describe().checkpoint);
    SetUpdater(std::move(updater));
    if (own_view_ != nullptr && IsStandby(started) && own_view_->is_awaited.exchange(false)) {
      own_view_->checkpoint.store(updater_->PeekCheckpoint().value_or(kStartPosition));
    }
    if (!started.ok()) return Fail(started, result);
    has_failed_ = false;
    RecordProgress({});
    return started;
  }

  bool HoldsName() override { return updater_ != nullptr && updater_->HoldsName(); }

  absl::Status Step(const internal::StepRequest& request, internal::StepResult* result) override
      EVENTLOG_LOCKS(mutex_) {
    const bool is_manual = store_->clock()->IsManual();  // a wait would advance that clock
    ViewUpdater::Progress progress;
    // The supervisor neither waits nor pauses in a state of trouble.
    const absl::Duration wait = updater_->purger().error().ok() ? request.wait : kPurgeWait;
    const absl::Status status =
        updater_->Update(is_manual ? absl::ZeroDuration() : wait, &progress);
    RecordProgress(progress);
    if (!status.ok()) return Fail(status, result);
    if (is_manual && progress.is_idle) result->pause = kManualClockPause;
    result->trouble = updater_->purger().error();
    if (progress.handler_error.ok()) return absl::OkStatus();
    result->has_progressed = progress.events + progress.skipped > 0;
    result->is_final = result->releases_name = progress.is_final;
    result->failing = {{store_->name(), 0, ActualOffset(progress.handler_error).value_or(0)}};
    return progress.handler_error;
  }

  absl::Status Fail(const absl::Status& error, internal::StepResult* result) {
    has_failed_ = true;
    const ErrorReason reason = ReasonOf(error);
    if (IsRefusal(error) || IsBehindView(error)) {
      result->releases_name = reason == ErrorReason::kConfigMismatch;
      result->max_backoff = kMaxRefusalBackoff;
      return error;
    }
    result->is_final = result->releases_name =
        IsLostHistory(error) || reason == ErrorReason::kClosed ||
        reason == ErrorReason::kReadOnly ||
        ReasonOf(store_->topic().EndOffset().status()) == ErrorReason::kUnknownTopic;
    return error;
  }

  // Whether a rebuild, an adoption or another release can end the error while this one runs.
  bool IsRefusal(const absl::Status& error) const {
    const ErrorReason reason = ReasonOf(error);
    return reason == ErrorReason::kConfigMismatch || reason == ErrorReason::kWrongLog ||
           reason == ErrorReason::kDurableDataMissing ||
           (IsLostHistory(error) && options_.reset != nullptr);
  }

  // After a power loss or the replacement of its directory, a follower has yet to receive events
  // that its local view already has.
  bool IsBehindView(const absl::Status& error) const {
    return options_.local && has_joined_as_follower_ &&
           ReasonOf(error) == ErrorReason::kBeyondHighWatermark;
  }

  absl::Status Leave() override EVENTLOG_LOCKS(mutex_) {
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
    if (own_view_ != nullptr) own_view_->checkpoint.store(progress_.checkpoint);
    progress_.events += progress.events;
    progress_.skipped += progress.skipped;
  }

  const std::shared_ptr<Store> store_;
  const ProjectionOptions options_;
  ViewCoordinator coordinator_;
  internal::Supervisor supervisor_;
  bool has_failed_ = false;
  bool has_joined_as_follower_ = false;
  std::shared_ptr<OwnView> own_view_;  // null unless WaitFor must consult the database
  internal::Mutex mutex_;
  std::unique_ptr<ViewUpdater> updater_;  // replaced under mutex_, which WakeReader holds
  ProjectionDescription progress_ ABSL_GUARDED_BY(mutex_);  // without the supervisor's fields
};

}  // namespace event_store_internal

absl::StatusOr<Projection> Projection::Start(const EventStore& store, ProjectionOptions options) {
  EVENTLOG_RETURN_IF_ERROR(CheckUsable(event_store_internal::Store::Of(store).get()));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckProjectionOptions(options));
  Projection projection;
  projection.runner_ =
      std::make_unique<event_store_internal::ProjectionRunner>(store, std::move(options));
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
