// Implements the public handles EventStore and EventSubscription.
#include <utility>

#include "base/error.h"
#include "event_store/checkpoint_wait.h"
#include "event_store/command_attempt.h"
#include "event_store/commit_writer.h"
#include "event_store/erasure.h"
#include "event_store/erasure_timer.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/stream_version.h"
#include "event_store/subscriber.h"
#include "event_store/validation.h"
#include "eventlog/event_store.h"
#include "eventlog/internal/leadership.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {

namespace {

constexpr std::size_t kMaxStoreNameBytes = 239;  // leaves room for ".snapshots"

absl::Status CheckOpen(const std::shared_ptr<event_store_internal::Store>& state) {
  return CheckUsable(state.get());
}

absl::Status CheckOpen(const std::unique_ptr<event_store_internal::Subscriber>& state) {
  if (state != nullptr && !state->is_closed()) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kClosed, "the subscription is closed");
}

absl::StatusOr<std::shared_ptr<event_store_internal::Store>> OpenStore(
    Log& log, std::string_view name, const EventStoreOptions& options) {
  if (options.retry_timeout < absl::ZeroDuration())
    return event_store_internal::Invalid("retry_timeout is negative");
  if (name.size() > kMaxStoreNameBytes) {
    return internal::MakeError(ErrorReason::kInvalidTopicName,
                               fmt::format("the name has over {} characters", kMaxStoreNameBytes));
  }
  const absl::StatusOr<ManagedTopic> topic = ManagedTopic::Open(log, name, options.topic);
  if (ReasonOf(topic.status()) == ErrorReason::kReadOnly) {
    return internal::MakeError(ErrorReason::kUnknownTopic,
                               "it does not exist, and the log is read-only");
  }
  if (ReasonOf(topic.status()) == ErrorReason::kConfigMismatch &&
      !ManagedTopic::Open(log, name).ok()) {
    return internal::MakeError(ErrorReason::kConfigMismatch, "an ordinary topic has this name");
  }
  EVENTLOG_RETURN_IF_ERROR(topic);
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription description, log.DescribeTopic(name));
  auto state = std::make_shared<event_store_internal::Store>(log, description, *topic,
                                                             options.retry_timeout);
  EVENTLOG_ASSIGN_OR_RETURN(const event_store_internal::StoreView view, state->View());
  if (!log.CheckWritable().ok()) return state;
  EVENTLOG_ASSIGN_OR_RETURN(const auto cache, state->cache().Get());
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, topic->EndOffset());
  // No erasure could find the snapshots of a deleted store with the same name.
  if (end == 0 && cache.watermarks.log_end_offset > 0)
    EVENTLOG_RETURN_IF_ERROR(state->cache().Clear());
  const bool is_due = view.unfinished.All().FirstDeadline() <= state->clock()->Now();
  if (!is_due || !topic->CheckErasable().ok()) return state;
  const absl::Status finished = ResumeErasures(state.get());
  const bool may_retry = IsRetriable(finished) || absl::IsDataLoss(finished) ||
                         ReasonOf(finished) == ErrorReason::kGroupActive;
  if (finished.ok() || may_retry) return state;
  return finished;
}

}  // namespace

absl::StatusOr<EventStore> EventStore::Open(Log& log, std::string_view name,
                                            const EventStoreOptions& options) {
  auto state = OpenStore(log, name, options);
  if (!state.ok()) {
    return internal::Annotate(state.status(),
                              "cannot open the event store " +
                                  event_store_internal::Quoted(name.substr(0, kMaxStoreNameBytes)));
  }
  event_store_internal::ErasureTimer::AttachTo(*state);
  EventStore opened;
  opened.state_ = *std::move(state);
  return opened;
}

absl::StatusOr<CommitResult> EventStore::Append(const std::vector<NewEvent>& events,
                                                const EventAppendOptions& options) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  state_->reservations().AwaitTurn(event_store_internal::kNoTicket, events);
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t term, internal::LeaderTerm(state_->log()));
  EVENTLOG_ASSIGN_OR_RETURN(event_store_internal::StoreView view, state_->View());
  absl::StatusOr<CommitResult> result =
      event_store_internal::CommitWriter(state_.get(), events, options).Write(std::move(view));
  if (!result.ok() && ReasonOf(result.status()) == ErrorReason::kConflict) {
    EVENTLOG_RETURN_IF_ERROR(internal::ConfirmLeadership(state_->log(), term));
  }
  return result;
}

absl::StatusOr<CommitResult> EventStore::Execute(
    std::string_view command_id, absl::FunctionRef<absl::Status(Command&)> handler) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t term, internal::LeaderTerm(state_->log()));
  return ExecuteCommand(state_.get(), command_id, handler, term);
}

absl::Status EventStore::Read(const EventQuery& query, EventRange range, EventPage* page) const {
  event_store_internal::PageReader::Clear(page);
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckQuery(query));
  EVENTLOG_RETURN_IF_ERROR(
      event_store_internal::CheckAtLeast("after", range.after, kStartPosition));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckAtLeast("before", range.before, 0));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckAtLeast("limit", range.limit, 1));
  return event_store_internal::PageReader(state_.get(), event_store_internal::SelectorsOf(query),
                                          page)
      .Read(range);
}

absl::StatusOr<int64_t> EventStore::Version(std::string_view stream) const {
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckName("the stream name", stream));
  EventPage page;
  EVENTLOG_RETURN_IF_ERROR(
      Read({{.stream = std::string(stream)}}, {.limit = 1, .backwards = true}, &page));
  if (page.empty()) return kNoStream;
  EVENTLOG_ASSIGN_OR_RETURN(const event_store_internal::StoreView view, state_->View());
  return VersionOf(*state_, view, stream, page[0].position());
}

absl::StatusOr<EventStoreDescription> EventStore::Describe() const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  EVENTLOG_ASSIGN_OR_RETURN(const event_store_internal::StoreView view, state_->View());
  const event_store_internal::ErasureNotices unfinished = view.unfinished.All();
  // The timer may not have noticed yet that another process has finished the erasures.
  const absl::Status erasure_error = view.unfinished.empty()
                                         ? absl::OkStatus()
                                         : event_store_internal::ErasureTimer::LastError(*state_);
  return EventStoreDescription{.head = view.head,
                               .unfinished_erasures = unfinished.DueAt(absl::InfiniteFuture()),
                               .snapshot_error = state_->snapshots().last_error(),
                               .overdue_erasures = unfinished.DueAt(state_->clock()->Now()),
                               .erasure_deadline = unfinished.FirstDeadline(),
                               .erasure_error = erasure_error};
}

absl::StatusOr<EventSubscription> EventStore::Subscribe(SubscriptionOptions options) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  EventSubscription subscription;
  subscription.state_ =
      std::make_unique<event_store_internal::Subscriber>(state_, std::move(options));
  EVENTLOG_RETURN_IF_ERROR(subscription.state_->Start());
  return subscription;
}

absl::Status EventStore::WaitFor(std::string_view subscription, int64_t position,
                                 absl::Duration timeout) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return AwaitCheckpoint(state_.get(), subscription, position, timeout);
}

absl::StatusOr<int64_t> EventStore::Erase(const Erasure& erasure) const {
  return EraseAll({erasure});
}

absl::StatusOr<int64_t> EventStore::EraseAll(const std::vector<Erasure>& erasures) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  absl::StatusOr<int64_t> position = EraseEvents(state_.get(), erasures);
  if (!position.ok()) event_store_internal::ErasureTimer::Update(*state_);
  return position;
}

absl::StatusOr<HiddenEvents> EventStore::Hide(const std::vector<Erasure>& erasures,
                                              absl::Duration remove_within) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  absl::StatusOr<HiddenEvents> hidden = HideEvents(state_.get(), erasures, remove_within);
  event_store_internal::ErasureTimer::Update(*state_);
  return hidden;
}

absl::Status EventStore::FinishErasures() const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return RemoveHiddenEvents(state_.get());
}

EventSubscription::EventSubscription() = default;
EventSubscription::~EventSubscription() = default;
EventSubscription::EventSubscription(EventSubscription&&) noexcept = default;
EventSubscription& EventSubscription::operator=(EventSubscription&&) noexcept = default;

absl::Status EventSubscription::Poll(absl::Duration timeout, EventPage* page) {
  event_store_internal::PageReader::Clear(page);
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return state_->Poll(timeout, page);
}

void EventSubscription::Wakeup() {
  if (state_ != nullptr) state_->Wakeup();
}

absl::StatusOr<int> EventSubscription::ReadyFd() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return state_->ReadyFd();
}

absl::Status EventSubscription::Seek(int64_t checkpoint) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return state_->Seek(checkpoint);
}

int64_t EventSubscription::checkpoint() const {
  return state_ == nullptr ? kStartPosition : state_->checkpoint();
}

absl::Status EventSubscription::Commit() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return state_->Commit();
}

absl::Status EventSubscription::CommitIn(WriteBatch* batch) const {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen(state_));
  return state_->CommitIn(batch);
}

absl::Status EventSubscription::Close() {
  return state_ == nullptr ? absl::OkStatus() : state_->Close();
}

}  // namespace eventlog::inline v1
