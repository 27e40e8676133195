#include "multiprocess/guest/owner_link.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/monotonic.h"
#include "base/process.h"
#include "base/text.h"
#include "engine/call.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"
#include "multiprocess/guest/owner_connection.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr absl::Duration kPollTimeout = absl::Milliseconds(250);
constexpr absl::Duration kDestructorTimeout = absl::Seconds(1);
constexpr absl::Duration kMaxShortStall = absl::Seconds(5);
constexpr std::size_t kPageBytes = 4096;

absl::Status WithOutcome(const absl::Status& error, bool may_be_made) {
  if (ReasonOf(error) != ErrorReason::kTimedOut && ReasonOf(error) != ErrorReason::kClosed) {
    return error;
  }
  return MakeError(ReasonOf(error), fmt::format("{}; {}", ToStd(error.message()),
                                                may_be_made ? "the change may have been made"
                                                            : "nothing was changed"));
}

}  // namespace

OwnerLink::Wait::Wait(OwnerLink* link, WaitPolicy wait_policy)
    : link_(link), wait_policy_(wait_policy), begun_ns_(MonotonicNs()) {
  {
    MutexLock lock(&link_->mutex_);
    is_refused_ = link_->phase_ >= Phase::kClosing;
    ++link_->waits_;
  }
  outside_.emplace(link_->engine_->gate());
}

OwnerLink::Wait::~Wait() {
  // Re-enter the gate before decrementing waits_, so that Close always finds this call in one of
  // the two.
  outside_.reset();
  MutexLock lock(&link_->mutex_);
  if (--link_->waits_ == 0 && link_->phase_ >= Phase::kClosing) link_->all_left_.NotifyAll();
}

absl::Status OwnerLink::Wait::Tick(bool has_begun) {
  const absl::Duration waited = absl::Nanoseconds(MonotonicNs() - begun_ns_);
  if (waited >= kTick) {
    // Deliver events to the observer here, because the background thread may also be waiting for
    // the owner.
    link_->engine_->notifier()->Dispatch();
    if (IsInterrupted()) {
      return MakeError(ErrorReason::kTimedOut, "the wait for the owner of the log was interrupted");
    }
  }
  MutexLock lock(&link_->mutex_);
  if (is_refused_ || link_->phase_ == Phase::kClosed) return ClosedError("the log");
  if (waited >= kTick && !std::exchange(link_->needs_probe_, true)) link_->monitor_->Set();
  // Count at most a few ticks, because this process itself may have been stopped.
  const int64_t now_ns = MonotonicNs();
  stalled_ = HasProgressed(has_begun)
                 ? absl::ZeroDuration()
                 : stalled_ + std::min(absl::Nanoseconds(now_ns - last_tick_ns_), 4 * kTick);
  last_tick_ns_ = now_ns;
  return CheckTimeout();
}

bool OwnerLink::Wait::HasProgressed(bool has_begun) const {
  if (link_->is_recovering_) return true;
  return has_begun && (link_->owner_.is_this_process || link_->message_ns_ > last_tick_ns_);
}

absl::Status OwnerLink::Wait::CheckTimeout() const {
  const bool is_hurried = link_->phase_ != Phase::kOpen;
  const bool is_short = wait_policy_ != WaitPolicy::kForCall || is_hurried;
  // A short timeout also counts the time for which the owner was unresponsive before the call.
  const absl::Duration max_silence = !is_short ? absl::InfiniteDuration()
                                     : wait_policy_ == WaitPolicy::kForPoll ? kPollTimeout
                                                                            : kDestructorTimeout;
  const absl::Duration max_stalled =
      is_short ? std::min(link_->times_.give_up, kMaxShortStall) : link_->times_.give_up;
  if (link_->silence_ < max_silence && stalled_ < max_stalled) return absl::OkStatus();
  // After a failover, the current owner's silence explains only a part of the wait.
  std::string why = link_->why_silent_;
  if (link_->silence_ < std::min(max_silence, max_stalled / 2)) {
    why = fmt::format("no owner of {} has worked on the call for {}",
                      link_->engine_->options().directory, absl::FormatDuration(max_stalled));
    if (link_->owner_.id != 0) why += fmt::format(" (the owner is {})", link_->owner_.name);
  }
  return MakeError(is_hurried ? ErrorReason::kClosed : ErrorReason::kTimedOut,
                   (is_hurried ? "the log is closed, and " : "") + why);
}

absl::Status OwnerLink::Wait::NoteOwnerEnded() {
  constexpr int kMaxOwners = 3;
  if (++owners_ended_ < kMaxOwners) return absl::OkStatus();
  return absl::InternalError(fmt::format(
      "{} owners of the log exited while processing this call, so it is not retried again",
      kMaxOwners));
}

absl::StatusOr<Reply> OwnerLink::Ask(const Request& request, std::size_t parts, Wait* wait,
                                     Prepare prepare) {
  absl::StatusOr<Line> line = TakeLine(parts, wait);
  if (!line.ok()) return WithOutcome(line.status(), wait->has_begun_);
  const absl::Status prepared = prepare();
  absl::StatusOr<Reply> reply = prepared.ok() ? Exchange(request, line->get(), wait) : prepared;
  MutexLock lock(&mutex_);
  const bool is_idle = !prepared.ok() || (reply.ok() && reply->response.has_value());
  const bool is_usable = is_idle && (*line)->owner() == owner_.id;
  lines_.Return(is_usable ? *std::move(line) : nullptr);
  WakeQueue(/*all=*/false);
  return reply;
}

absl::StatusOr<Reply> OwnerLink::Exchange(const Request& request, GuestLine* line, Wait* wait) {
  absl::StatusOr<std::optional<std::string_view>> message = line->Send(request);
  if (!message->has_value()) {
    message = Await(line->channel(), line->owner(), line->page(), wait);
    line->NoteResponse();
  }
  Reply reply;
  reply.has_begun = line->page()->has_begun() || !line->page()->Withdraw();
  wait->has_begun_ = wait->has_begun_ || reply.has_begun;
  if (!message.ok()) return WithOutcome(message.status(), wait->has_begun_);
  reply.parts = line->page()->Read();
  if (!message->has_value()) return reply;
  if (!Decode(**message, &reply.response.emplace())) {
    return absl::InternalError("malformed response from the owner process");
  }
  wait->stalled_ = absl::ZeroDuration();
  return reply;
}

absl::StatusOr<std::optional<std::string_view>> OwnerLink::Await(Channel* channel, int64_t owner,
                                                                 const ReceiptPage* page,
                                                                 Wait* wait) {
  for (bool is_replaced = false;;) {
    Awaited events = channel->ToPoll();
    WaitForAny({&events, 1}, is_replaced ? absl::ZeroDuration() : Wait::kTick);
    channel->Flush();
    channel->Receive();
    if (const auto message = channel->Take()) return message;
    if (channel->has_ended() || is_replaced) return std::nullopt;
    EVENTLOG_RETURN_IF_ERROR(wait->Tick(page != nullptr && page->has_begun()));
    // Also stop waiting if there is a new owner. The connection may not have closed when the old
    // owner exited, if that process forked a child while it was accepting the connection.
    MutexLock lock(&mutex_);
    is_replaced = owner_.id != 0 && owner_.id != owner;
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::TakeLine(std::size_t parts, Wait* wait) {
  for (;;) {
    Owner connect_to;
    absl::StatusOr<Line> line = TakeIdleLine(parts, wait, &connect_to);
    if (connect_to.id != 0) line = AddLine(connect_to, parts, wait);
    if (line.ok() && *line != nullptr) return line;
    absl::Status status = line.ok() ? wait->Tick() : line.status();
    if (status.ok()) continue;
    MutexLock lock(&mutex_);
    LeaveQueue(wait);
    return status;
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::TakeIdleLine(std::size_t parts, Wait* wait,
                                                        Owner* connect_to) {
  MutexLock lock(&mutex_);
  if (wait->is_refused_) return ClosedError("the log");
  if (!failure_.ok() || !access_.ok()) return OwnCopy(failure_.ok() ? access_ : failure_);
  if (wait->wait_policy_ == WaitPolicy::kForPoll && silence_ >= kPollTimeout) {
    return MakeError(ErrorReason::kTimedOut, why_silent_);
  }
  const bool is_next =
      owner_.id != 0 && (!lines_.is_limited() || queue_.empty() || queue_.front() == wait);
  Line line = is_next ? lines_.TakeIdle(parts) : nullptr;
  if (is_next && line == nullptr && lines_.BeginConnect()) *connect_to = owner_;
  if (line != nullptr || connect_to->id != 0) {
    LeaveQueue(wait);
    return line;
  }
  if (!wait->queued_.has_value()) wait->queued_ = queue_.insert(queue_.end(), wait);
  wait->turn_.WaitFor(&mutex_, is_next ? Wait::kTick / 10 : Wait::kTick);
  return line;
}

void OwnerLink::LeaveQueue(Wait* wait) {
  if (!wait->queued_.has_value()) return;
  queue_.erase(*std::exchange(wait->queued_, std::nullopt));
  WakeQueue(/*all=*/false);
}

void OwnerLink::WakeQueue(bool all) {
  for (Wait* const wait : queue_) {
    wait->turn_.NotifyOne();
    if (!all) return;
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::AddLine(const Owner& owner, std::size_t parts,
                                                   Wait* wait) {
  absl::StatusOr<Line> line = Connect(owner, parts, wait);
  MutexLock lock(&mutex_);
  WakeQueue(/*all=*/false);
  if (line.ok()) {
    lines_.NoteConnected();
    return line;
  }
  const bool is_scarce = absl::IsResourceExhausted(line.status());
  lines_.NoteConnectFailed(is_scarce, parts);
  // If this process or the owner has run out of file descriptors, wait for another thread's line.
  // Give up only if this guest has had none for a while. If the owner has recently told it to wait
  // for its turn, other guests have the descriptors, and the call waits as for any busy owner.
  const int64_t now_ns = MonotonicNs();
  const bool expects_line = !is_scarce || !lines_.empty() ||
                            absl::Nanoseconds(now_ns) - told_to_wait_at_ < times_.give_up;
  if (expects_line || wait->without_line_ns_ == 0) wait->without_line_ns_ = now_ns;
  const bool may_pass =
      is_scarce ? absl::Nanoseconds(now_ns - wait->without_line_ns_) < times_.report_unresponsive
                : absl::IsUnavailable(line.status()) || absl::IsNotFound(line.status());
  return may_pass ? Line() : std::move(line);
}

absl::StatusOr<OwnerLink::Line> OwnerLink::Connect(const Owner& owner, std::size_t parts,
                                                   Wait* wait) {
  const absl::Status gone = absl::UnavailableError("the owner has exited");
  const std::size_t receipt_bytes = RoundUp(ReceiptPage::BytesFor(parts), kPageBytes);
  // A limit on the size of files (RLIMIT_FSIZE) also applies to shared memory.
  const bool has_mailboxes =
      std::cmp_less_equal(receipt_bytes + sizeof(Mailboxes), FileSizeLimit());
  // Connect first, because every call retries this until the owner's exit is noticed.
  EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<Channel> channel, ConnectToOwner(*place_));
  std::optional<OwnedDescriptor> descriptor;
  EVENTLOG_ASSIGN_OR_RETURN(
      auto memory,
      SharedMemory::Create(receipt_bytes + (has_mailboxes ? sizeof(Mailboxes) : 0), &descriptor));
  channel->RejectDescriptors();
  EVENTLOG_ASSIGN_OR_RETURN(auto message, Await(channel.get(), owner.id, nullptr, wait));
  if (!message.has_value()) return gone;
  const absl::StatusOr<int64_t> greeted = ReadGreeting(*message, *channel);
  // A new owner must not receive requests until this guest has re-registered its group members.
  if (ReasonOf(greeted.status()) == ErrorReason::kLocked ||
      (greeted.ok() && *greeted != owner.id)) {
    return gone;
  }
  EVENTLOG_RETURN_IF_ERROR(greeted.status());
  channel->Send(FirstMessage(LineHello{guest_, has_mailboxes}), descriptor->get());
  EVENTLOG_ASSIGN_OR_RETURN(message, Await(channel.get(), owner.id, nullptr, wait));
  Response response;
  if (!message.has_value() || !Decode(*message, &response)) return gone;
  if (!response.status.ok()) {
    MutexLock lock(&mutex_);
    if (response.is_queued) told_to_wait_at_ = absl::Nanoseconds(MonotonicNs());
    return Annotate(response.status, "the owner of the log, " + NameOfPeer(*channel));
  }
  return std::make_unique<GuestLine>(std::move(channel), std::move(memory), has_mailboxes,
                                     owner.id);
}

bool OwnerLink::has_owner() const {
  MutexLock lock(&mutex_);
  return owner_.id != 0 && silence_ < kPollTimeout;
}

absl::Status OwnerLink::failure() const {
  MutexLock lock(&mutex_);
  return OwnCopy(failure_);
}

absl::Status OwnerLink::CheckWritable() const {
  MutexLock lock(&mutex_);
  return OwnCopy(!failure_.ok() ? failure_ : !access_.ok() ? access_ : health_);
}

WriteLimits OwnerLink::limits() const {
  MutexLock lock(&mutex_);
  return limits_;
}

void OwnerLink::SetLimits(const WriteLimits& limits) {
  MutexLock lock(&mutex_);
  limits_ = limits;
}

void OwnerLink::SetOwner(Owner owner) {
  MutexLock lock(&mutex_);
  owner_ = std::move(owner);
  lines_.CloseIdle();
  health_ = absl::OkStatus();
  if (owner_.id != 0) failure_ = absl::OkStatus();
  WakeQueue(/*all=*/true);
}

void OwnerLink::SetFailure(const absl::Status& failure) {
  MutexLock lock(&mutex_);
  failure_ = OwnCopy(failure);
  WakeQueue(/*all=*/true);
}

void OwnerLink::SetAccess(const absl::Status& access) {
  MutexLock lock(&mutex_);
  access_ = OwnCopy(access);
}

void OwnerLink::SetRecovering(bool is_recovering) {
  MutexLock lock(&mutex_);
  is_recovering_ = is_recovering;
}

void OwnerLink::NoteMessage(int64_t owner) {
  MutexLock lock(&mutex_);
  if (owner == 0 || owner != owner_.id) return;
  message_ns_ = MonotonicNs();
}

void OwnerLink::CloseIdleLines(absl::Duration age) {
  MutexLock lock(&mutex_);
  lines_.Trim(age);
}

bool OwnerLink::SetHealth(const absl::Status& health) {
  MutexLock lock(&mutex_);
  return std::exchange(health_, OwnCopy(health)).ok();
}

bool OwnerLink::needs_probe() const {
  MutexLock lock(&mutex_);
  return needs_probe_;
}

void OwnerLink::SetSilence(absl::Duration silence, std::string why) {
  bool is_back = false;
  {
    MutexLock lock(&mutex_);
    is_back = std::exchange(silence_, silence) >= kPollTimeout && silence < kPollTimeout;
    why_silent_ = std::move(why);
    if (silence == absl::ZeroDuration()) needs_probe_ = false;
  }
  if (is_back) engine_->notifier()->sleepers()->Notify();  // share consumers can request jobs again
}

void OwnerLink::Hurry() {
  MutexLock lock(&mutex_);
  phase_ = std::max(phase_, Phase::kHurried);
}

void OwnerLink::Close(absl::Duration timeout) {
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + std::min(timeout, kDestructorTimeout);
  MutexLock lock(&mutex_);
  phase_ = std::max(phase_, Phase::kClosing);
  while (waits_ > 0 && clock->Monotonic() < end)
    all_left_.WaitFor(&mutex_, end - clock->Monotonic());
  phase_ = Phase::kClosed;
  WakeQueue(/*all=*/true);
  while (waits_ > 0) all_left_.Wait(&mutex_);
  lines_.CloseIdle();
}

}  // namespace eventlog::inline v1::internal::multiprocess
