#include "event_store/view_updater.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

// While no event matches, the checkpoint in the database may lag by this many positions.
constexpr int64_t kMaxUnstoredPositions = 10'000;

// Returns the events of the commits that end before `position`.
absl::Span<const EventView> CommitsBefore(absl::Span<const EventView> events, int64_t position) {
  const auto end = std::ranges::lower_bound(events, position, {}, &EventView::commit_position);
  return events.first(static_cast<std::size_t>(end - events.begin()));
}

}  // namespace

bool HasGroup(Store& store, const ProjectionOptions& options) {
  return !options.name.empty() && !options.local &&
         store.log().options().open_mode != OpenMode::kReadOnly;
}

ViewUpdater::ViewUpdater(std::shared_ptr<Store> store, const ProjectionOptions& options,
                         ViewCoordinator* coordinator)
    : store_(std::move(store)),
      options_(options),
      coordinator_(coordinator),
      checkpoint_name_(fmt::format("{}/{}", store_->name(), options.name)),
      has_group_(HasGroup(*store_, options)),
      subscriber_(store_, {.name = has_group_ ? options.name : "",
                           .query = options.query,
                           .max_poll_events = options.max_poll_events}) {}

absl::Status ViewUpdater::Start(int64_t unnamed) {
  if (has_group_ || (!options_.name.empty() && database_ == nullptr)) {
    EVENTLOG_RETURN_IF_ERROR(store_->log().CheckWritable());
  }
  EVENTLOG_RETURN_IF_ERROR(subscriber_.Start());
  Topic dead_letters;
  if (!options_.dead_letter_topic.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(dead_letters, store_->log().OpenTopic(options_.dead_letter_topic));
  }
  applier_.emplace(options_, store_->name(), std::move(dead_letters));
  if (coordinator_ != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(coordinator_->Announce());
    return Load();
  }
  done_ = unnamed;
  return subscriber_.Seek(done_);
}

absl::StatusOr<int64_t> ViewUpdater::PeekCheckpoint() {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t checkpoint, database_->Begin(checkpoint_name_));
  database_->Rollback();
  return checkpoint;
}

absl::Status ViewUpdater::MarkUnused() {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t committed,
                            CommittedCheckpoint(store_.get(), options_.name));
  if (committed != kStartPosition || options_.reset != nullptr) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t stored, database_->Begin(checkpoint_name_));
  const bool is_unused = stored == kStartPosition;
  absl::Status status = is_unused ? database_->Commit(checkpoint_name_, stored) : absl::OkStatus();
  if (!is_unused || !status.ok()) database_->Rollback();
  return status;
}

absl::Status ViewUpdater::Load() {
  applier_->Reset();
  WriteBatch batch;
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t committed,
                            CommittedCheckpoint(store_.get(), options_.name));
  if (database_ == nullptr) {
    EVENTLOG_RETURN_IF_ERROR(StorePlan(committed, &batch));
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t stored, database_->Begin(checkpoint_name_));
    const absl::Status status = StorePlan(stored, &batch);
    if (!status.ok()) database_->Rollback();
    EVENTLOG_RETURN_IF_ERROR(status);
    // An earlier run may have ended before its purge, and a reset deletes erased rows too.
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store_->View());
    if (view.last_erasure != kStartPosition) purger_.Purge();
  }
  done_ = stored_;
  const bool is_current = stored_ == committed && batch.size() == 0;
  EVENTLOG_RETURN_IF_ERROR(is_current ? subscriber_.Seek(stored_) : Advance(stored_, &batch));
  return coordinator_->Finish();
}

absl::Status ViewUpdater::StorePlan(int64_t checkpoint, WriteBatch* batch) {
  std::optional<StoredView> stored;
  if (database_ != nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(stored, database_->LoadClaim(checkpoint_name_));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const ViewPlan plan, coordinator_->Plan(checkpoint, stored));
  stored_ = plan.checkpoint;
  claim_ = plan.claim;
  if (const absl::Status reset = plan.resets ? options_.reset(*batch) : absl::OkStatus();
      !reset.ok()) {
    return internal::Annotate(reset, "cannot reset the view");
  }
  if (database_ == nullptr) return absl::OkStatus();
  const bool has_claim = !stored.has_value() || (stored->has_checkpoint && stored->claim == claim_);
  if (has_claim && !plan.resets && stored_ == checkpoint) {
    database_->Rollback();
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(database_->StoreClaim(checkpoint_name_, claim_));
  EVENTLOG_RETURN_IF_ERROR(WriteUnlessEmpty(batch));
  return database_->Commit(checkpoint_name_, stored_);
}

absl::Status ViewUpdater::Update(absl::Duration wait, Progress* progress) {
  if (subscriber_.checkpoint() != done_) EVENTLOG_RETURN_IF_ERROR(subscriber_.Seek(done_));
  const absl::Status polled = subscriber_.Poll(std::min(wait, purger_.UntilRetry()), &page_);
  if (purger_.UntilRetry() == absl::ZeroDuration()) purger_.Purge();
  if (ReasonOf(polled) != ErrorReason::kWokenUp) EVENTLOG_RETURN_IF_ERROR(polled);
  std::optional<int64_t> end = subscriber_.checkpoint();
  if (coordinator_ != nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(end, coordinator_->Admit(done_, *end));
  }
  if (!end.has_value()) return Load();
  progress->is_idle = *end == done_;
  if (progress->is_idle) return absl::OkStatus();
  const Events events(page_.begin(), page_.size());
  const bool is_whole = *end == subscriber_.checkpoint();
  return ApplyPage(is_whole ? events : CommitsBefore(events, *end + 1), *end, progress);
}

absl::Status ViewUpdater::ApplyPage(Events events, int64_t checkpoint, Progress* progress) {
  bool goes_by_commit = false;  // after an error of the database's commit, which names no event
  for (Events part = events;;) {
    const bool is_last = part.size() == events.size();
    EVENTLOG_ASSIGN_OR_RETURN(const Attempt attempt,
                              Transact(part, is_last ? checkpoint : part.back().commit_position()));
    const PageApplier::Result& applied = attempt.applied;
    if (attempt.has_moved) return Load();
    if (applied.error.ok() && applied.must_repeat) continue;
    if (applied.error.ok()) {
      progress->events += applied.events;
      progress->skipped += applied.skipped;
      if (is_last) return absl::OkStatus();
      events.remove_prefix(part.size());
      part = goes_by_commit ? CommitsBefore(events, events.front().commit_position() + 1) : events;
      continue;
    }
    goes_by_commit |= applied.failed == nullptr;
    const EventView& failed = applied.failed == nullptr ? part.front() : *applied.failed;
    const Events earlier =
        CommitsBefore(part, failed.commit_position() + (applied.failed == nullptr ? 1 : 0));
    if (earlier.empty() || earlier.size() == part.size()) {
      Blame(failed, applied, progress);
      return absl::OkStatus();
    }
    part = earlier;
  }
}

absl::StatusOr<ViewUpdater::Attempt> ViewUpdater::Transact(Events events, int64_t checkpoint) {
  const bool has_transaction =
      database_ != nullptr && (!events.empty() || checkpoint - stored_ > kMaxUnstoredPositions);
  if (has_transaction) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_unchanged, BeginIfUnchanged());
    if (!is_unchanged) return Attempt{.has_moved = true};
  }
  WriteBatch batch;
  PageApplier::Result applied = applier_->Apply(events, &batch);
  if (!applied.error.ok() || applied.must_repeat) {
    if (has_transaction) database_->Rollback();
    return Attempt{std::move(applied)};
  }
  if (has_transaction) {
    const absl::Status written = WriteUnlessEmpty(&batch);
    absl::Status status = written.ok() ? database_->Commit(checkpoint_name_, checkpoint) : written;
    if (!status.ok()) database_->Rollback();
    const bool blames_events = written.ok() && !events.empty() && !IsRetriable(status);
    if (!status.ok() && blames_events) return Attempt{{.error = std::move(status)}};
    EVENTLOG_RETURN_IF_ERROR(status);
    stored_ = checkpoint;
    const auto is_notice = [](const EventView& event) { return event.erasure().has_value(); };
    if (std::ranges::any_of(events, is_notice)) purger_.Purge();
  }
  EVENTLOG_RETURN_IF_ERROR(Advance(checkpoint, &batch));
  applier_->Forget(checkpoint);
  return Attempt{std::move(applied)};
}

absl::StatusOr<bool> ViewUpdater::BeginIfUnchanged() {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t checkpoint, database_->Begin(checkpoint_name_));
  const absl::StatusOr<std::optional<StoredView>> view = database_->LoadClaim(checkpoint_name_);
  const bool has_claim =
      view.ok() && (!view->has_value() || ((*view)->has_checkpoint && (*view)->claim == claim_));
  if (has_claim && checkpoint == stored_) return true;
  database_->Rollback();
  EVENTLOG_RETURN_IF_ERROR(view);
  return false;
}

absl::Status ViewUpdater::Advance(int64_t checkpoint, WriteBatch* batch) {
  if (subscriber_.checkpoint() != checkpoint) {
    EVENTLOG_RETURN_IF_ERROR(subscriber_.Seek(checkpoint));
  }
  if (has_group_) EVENTLOG_RETURN_IF_ERROR(subscriber_.CommitIn(batch));
  EVENTLOG_RETURN_IF_ERROR(WriteUnlessEmpty(batch));
  done_ = checkpoint;
  return absl::OkStatus();
}

absl::Status ViewUpdater::WriteUnlessEmpty(WriteBatch* batch) {
  if (batch->size() == 0) return absl::OkStatus();
  if (options_.local) {
    return internal::MakeError(ErrorReason::kReadOnly,
                               "a local projection cannot write to the log through `batch`");
  }
  EVENTLOG_RETURN_IF_ERROR(store_->log().Write(*batch));
  batch->Clear();
  return absl::OkStatus();
}

void ViewUpdater::Blame(const EventView& event, const PageApplier::Result& result,
                        Progress* progress) const {
  const bool is_rejected = absl::IsInvalidArgument(result.error);
  progress->is_final =
      result.failed != nullptr &&
      (event.erasure().has_value() ? options_.erase == nullptr
                                   : is_rejected && options_.on_rejection == OnRejection::kStop);
  progress->handler_error = internal::WithActualOffset(
      internal::Annotate(result.error,
                         fmt::format("cannot apply the event at position {}", event.position())),
      event.position());
}

}  // namespace eventlog::inline v1::event_store_internal
