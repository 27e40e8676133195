#include "event_store/command_attempt.h"

#include <algorithm>

#include "absl/cleanup/cleanup.h"
#include "base/error.h"
#include "event_store/commit_writer.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/validation.h"
#include "eventlog/internal/leadership.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
namespace {

// Until then, retrying is cheaper than a reservation.
constexpr absl::Duration kReserveAfter = absl::Milliseconds(20);
// A command renews its reservation, because others may have skipped it, or its reads may differ.
constexpr int64_t kAttemptsPerReservation = 4;
// A reservation normally holds off erasures before that, but a read-only log cannot make one.
constexpr int64_t kInterruptionsBeforeBuffering = 3;

// A handler may execute a command of another store.
struct RunningHandler {
  const Store* store;
  const RunningHandler* outer;
};
thread_local const RunningHandler* running_handler = nullptr;

// Returns the result of a command whose ID is stored, or nullopt if an erasure has interrupted it.
absl::StatusOr<std::optional<CommitResult>> RepeatCommand(Store* store, const StoredCommand& stored,
                                                          CommandHandler handler) {
  using Compare = StoredCommand::Compare;
  EVENTLOG_ASSIGN_OR_RETURN(StoreView view, store->View());
  CommandAttempt now(store, view, "", /*is_first=*/false);
  absl::Status status = now.Rehearse(handler);
  if (now.is_stale()) return std::nullopt;
  EVENTLOG_RETURN_IF_ERROR(status);
  const std::string& target = now.states().target();
  if (!target.empty() && stored.EndsOutside(target)) return stored.ReuseError();
  EVENTLOG_ASSIGN_OR_RETURN(bool is_same, stored.Covers(now.events(), Compare::kSubjectsAndTypes));
  const bool has_only_writes =
      now.events().empty() && now.batch().size() > 0 && !now.was_rejected();
  if (is_same && !(has_only_writes && stored.has_events())) return stored.result();

  // A repetition may decide differently after its own events, so give it the state that it had. If
  // an erasure may have changed that state, the decision is unknown.
  const bool is_state_known = view.last_erasure < stored.first_position();
  if (!is_state_known) {
    EVENTLOG_ASSIGN_OR_RETURN(is_same, stored.Covers(now.events(), Compare::kSubjects));
    if (is_same) return stored.result();
  }
  view.head = std::min(view.head, stored.first_position() - 1);
  CommandAttempt then(store, std::move(view), "", /*is_first=*/false);
  status = then.Rehearse(handler);
  if (then.is_stale()) return std::nullopt;
  EVENTLOG_RETURN_IF_ERROR(status);
  EVENTLOG_ASSIGN_OR_RETURN(is_same, stored.Covers(then.events(), Compare::kSubjectsAndTypes));
  if (!is_same || (then.events().empty() && (stored.has_events() || then.was_rejected()))) {
    return stored.ReuseError();
  }
  return stored.result();
}

}  // namespace

absl::Status CheckUsable(const Store* store) {
  if (store == nullptr) {
    return internal::MakeError(ErrorReason::kClosed, "the event store is not open");
  }
  const RunningHandler* handler = running_handler;
  while (handler != nullptr && !handler->store->IsSameAs(*store)) handler = handler->outer;
  if (handler == nullptr) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kInCallback,
      "a command handler cannot use the store directly, because conflicts would not be detected; "
      "use Command::Read, Command::Append or Aggregates::Load(command, stream)");
}

absl::StatusOr<CommitResult> ExecuteCommand(Store* store, std::string_view id,
                                            CommandHandler handler, int64_t term) {
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the command ID", id));
  const absl::Duration deadline = store->clock()->Monotonic() + store->retry_timeout();
  const absl::Duration reserve_at = Clock::System()->Monotonic() + kReserveAfter;
  Ticket ticket = kNoTicket;
  int64_t next_reservation = 2;
  int64_t interruptions = 0;
  const absl::Cleanup release = [&] { store->reservations().Release(ticket); };
  for (int64_t attempts = 1;; ++attempts) {
    EVENTLOG_ASSIGN_OR_RETURN(StoreView view, store->View());
    // Look up the ID after taking the view, so that the command's own events never reject it.
    EVENTLOG_ASSIGN_OR_RETURN(const auto earlier, StoredCommand::Find(*store, id));
    if (earlier.has_value()) {
      store->reservations().Release(std::exchange(ticket, kNoTicket));
      EVENTLOG_ASSIGN_OR_RETURN(const auto repeated, RepeatCommand(store, *earlier, handler));
      if (repeated.has_value()) return *repeated;
      if (store->clock()->Monotonic() < deadline && !internal::IsInterrupted()) continue;
      return internal::MakeError(ErrorReason::kConflict,
                                 "erasures have interrupted the command until retry_timeout");
    }
    CommandAttempt attempt(store, std::move(view), id, /*is_first=*/attempts == 1);
    if (interruptions >= kInterruptionsBeforeBuffering) attempt.BufferReads();
    absl::StatusOr<CommitResult> result = attempt.Run(handler, &ticket);
    if (attempt.has_reused_id()) continue;
    if (!attempt.is_stale()) {
      if (attempt.has_written()) return result;
      EVENTLOG_RETURN_IF_ERROR(internal::ConfirmLeadership(store->log(), term));
      return result;
    }
    if (attempt.was_interrupted()) ++interruptions;
    if (store->clock()->Monotonic() >= deadline || internal::IsInterrupted()) {
      return internal::Annotate(
          result.status(), fmt::format("the command conflicted {} times within retry_timeout ({})",
                                       attempts, absl::FormatDuration(store->retry_timeout())));
    }
    if (attempts == 1 && attempt.handler_time() >= kReserveAfter) next_reservation = 1;
    if (attempts < next_reservation || Clock::System()->Monotonic() < reserve_at) continue;
    next_reservation = attempts + kAttemptsPerReservation;
    store->reservations().Release(ticket);
    ticket = attempt.Reserve();
  }
}

absl::Status ExecuteReadOnly(const EventStore& store, CommandHandler handler) {
  EVENTLOG_RETURN_IF_ERROR(CheckUsable(Store::Of(store).get()));
  return ExecuteCommand(Store::Of(store).get(), "", handler, /*term=*/0).status();
}

Ticket CommandAttempt::Reserve() const {
  Reservations& reservations = store_->reservations();
  // Appends cannot interrupt a read, so they need not wait for one.
  const Ticket ticket = reservations.Reserve(
      was_interrupted() ? std::vector<EventCondition>() : options_.conditions, handler_time_);
  reservations.AwaitTurn(ticket, events_);
  return ticket;
}

absl::Status CommandAttempt::Call(CommandHandler handler) {
  Command command(this);
  const absl::Duration start = Clock::System()->Monotonic();
  const RunningHandler running = {store_, running_handler};
  running_handler = &running;
  absl::Cleanup leave = [&running] { running_handler = running.outer; };
  absl::Status handled = handler(command);
  if (handled.ok() && read_error_.ok() && !is_rehearsal_) handled = states_.ApplyAll(command);
  std::move(leave).Invoke();
  handler_time_ = Clock::System()->Monotonic() - start;
  return handled;
}

absl::Status CommandAttempt::Rehearse(CommandHandler handler) {
  is_rehearsal_ = true;
  was_rejected_ = !Call(handler).ok();
  states_.Clear();
  if (was_rejected_) events_.clear();
  return read_error_;
}

absl::StatusOr<CommitResult> CommandAttempt::Run(CommandHandler handler, Ticket* ticket) {
  const absl::Cleanup release_states = [this] { states_.Clear(); };
  const absl::Status handled = Call(handler);
  if (!is_stale_) EVENTLOG_RETURN_IF_ERROR(handled);
  EVENTLOG_RETURN_IF_ERROR(read_error_);
  return Commit(ticket);
}

absl::StatusOr<CommitResult> CommandAttempt::Commit(Ticket* ticket) {
  if (events_.empty() && batch_.size() == 0 && options_.command_id.empty()) {
    return CommitResult{view_.head};
  }
  store_->reservations().AwaitTurn(*ticket, events_);
  const std::size_t release_index = events_.size() + options_.conditions.size() + batch_.size();
  store_->reservations().ReleaseIn(&batch_, *ticket);
  options_.with = &batch_;
  CommitWriter writer(store_, events_, options_);
  absl::StatusOr<CommitResult> result = writer.Write(view_);
  if (result.ok() && !result->is_duplicate) {
    *ticket = kNoTicket;
    states_.Confirm(store_, result->position);
  }
  has_reused_id_ = writer.has_reused_id();
  has_written_ = ReasonOf(result.status()) != ErrorReason::kConflict;
  // The release fails if the cache topic was deleted concurrently.
  const bool has_lost_cache = *ticket != kNoTicket &&
                              FailedIndex(result.status()) == release_index &&
                              ReasonOf(result.status()) == ErrorReason::kUnknownTopic;
  if (has_lost_cache) *ticket = kNoTicket;
  is_stale_ = has_lost_cache || (!result.ok() && writer.IsConditionConflict(result.status()));
  return result;
}

absl::Status CommandAttempt::DependOn(const EventQuery& query) {
  read_error_.Update(CheckQuery(query));
  EVENTLOG_RETURN_IF_ERROR(read_error_);
  options_.conditions.push_back({query, view_.head, /*fail_if_erased=*/true});
  return absl::OkStatus();
}

absl::StatusOr<std::optional<EventView>> CommandAttempt::Last(const EventQuery& query) {
  EVENTLOG_RETURN_IF_ERROR(DependOn(query));
  const std::vector<RecordSelector> any = SelectorsOf(query);
  BufferedReader::Events& events = kept_.emplace_front();
  if (buffers_reads()) {
    read_error_.Update(ReadBuffered(any, kStartPosition, &events));
  } else {
    EventPage& page = events.pages.emplace_back();
    read_error_.Update(ReadPage(any, {.limit = 1, .backwards = true}, &page));
    events.visible.assign(page.begin(), page.end());
  }
  EVENTLOG_RETURN_IF_ERROR(read_error_);
  return events.visible.empty() ? std::nullopt : std::optional(events.visible.back());
}

absl::Status CommandAttempt::Read(const EventQuery& query, int64_t after, EventVisitor visit) {
  EVENTLOG_RETURN_IF_ERROR(DependOn(query));
  const std::vector<RecordSelector> any = SelectorsOf(query);
  if (buffers_reads()) {
    BufferedReader::Events events;
    read_error_.Update(ReadBuffered(any, after, &events));
    EVENTLOG_RETURN_IF_ERROR(read_error_);
    for (const EventView& event : events.visible) EVENTLOG_RETURN_IF_ERROR(visit(event));
    return absl::OkStatus();
  }
  EventPage page;
  for (EventRange range = {.after = after}; !page.caught_up(); range = page.next()) {
    read_error_.Update(ReadPage(any, range, &page));
    EVENTLOG_RETURN_IF_ERROR(read_error_);
    for (const EventView& event : page) EVENTLOG_RETURN_IF_ERROR(visit(event));
  }
  return absl::OkStatus();
}

absl::Status CommandAttempt::ReadPage(absl::Span<const RecordSelector> any, const EventRange& range,
                                      EventPage* page) {
  EVENTLOG_RETURN_IF_ERROR(PageReader(store_, any, page).ReadAt(view_, range));
  EVENTLOG_ASSIGN_OR_RETURN(const StoreView now, store_->View());
  if (now.last_erasure == view_.last_erasure) return absl::OkStatus();
  return Restart("an erasure began during the read");
}

absl::Status CommandAttempt::ReadBuffered(absl::Span<const RecordSelector> any, int64_t after,
                                          BufferedReader::Events* events) {
  std::vector<RecordSelector> earlier;
  for (std::size_t i = 0; i + 1 < options_.conditions.size(); ++i) {
    for (RecordSelector& selector : SelectorsOf(options_.conditions[i].fail_if_events_match)) {
      earlier.push_back(std::move(selector));
    }
  }
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_valid,
                            buffered_reader_->Read(any, after, earlier, &view_, events));
  if (!is_valid) return Restart("an erasure began, and the result of an earlier read has changed");
  for (EventCondition& condition : options_.conditions) condition.after = view_.head;
  return absl::OkStatus();
}

absl::Status CommandAttempt::Restart(std::string_view why) {
  is_stale_ = true;
  read_error_ = internal::MakeError(ErrorReason::kConflict, why);
  return read_error_;
}

}  // namespace event_store_internal

absl::Status Command::Read(const EventQuery& query,
                           absl::FunctionRef<absl::Status(const EventView&)> visit) {
  return attempt_->Read(query, kStartPosition, visit);
}

absl::StatusOr<std::optional<EventView>> Command::Last(const EventQuery& query) {
  return attempt_->Last(query);
}

void Command::Append(NewEvent event) { attempt_->Append(std::move(event)); }

WriteBatch& Command::batch() { return attempt_->batch(); }

}  // namespace eventlog::inline v1
