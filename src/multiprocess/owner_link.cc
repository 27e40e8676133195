#include "multiprocess/owner_link.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "engine/call.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"
#include "multiprocess/acceptor.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr absl::Duration kPollTimeout = absl::Milliseconds(250);
constexpr absl::Duration kDestructorTimeout = absl::Seconds(1);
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
    : link_(link), wait_policy_(wait_policy), begun_(Clock::System()->Monotonic()) {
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
  if (--link_->waits_ == 0 && link_->phase_ >= Phase::kClosing) link_->changed_.NotifyAll();
}

absl::Status OwnerLink::Wait::Tick() {
  const absl::Duration waited = Clock::System()->Monotonic() - begun_;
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
  const bool is_hurried = link_->phase_ != Phase::kOpen;
  const bool uses_full_timeout = wait_policy_ == WaitPolicy::kForCall && !is_hurried;
  const absl::Duration limit = uses_full_timeout                      ? link_->times_.give_up
                               : wait_policy_ == WaitPolicy::kForPoll ? kPollTimeout
                                                                      : kDestructorTimeout;
  // With the full timeout, each call waits that long from its own start, even if the owner was
  // already unresponsive before. A short timeout counts from when the owner stopped responding.
  if (link_->silence_ < limit || (uses_full_timeout && waited < limit)) return absl::OkStatus();
  return MakeError(is_hurried ? ErrorReason::kClosed : ErrorReason::kTimedOut,
                   (is_hurried ? "the log is closed, and " : "") + link_->why_silent_);
}

absl::Status OwnerLink::Wait::NoteOwnerEnded() {
  constexpr int kMaxOwners = 3;
  if (++owners_ended_ < kMaxOwners) return absl::OkStatus();
  return absl::InternalError(fmt::format(
      "{} owners of the log exited while processing this call, so it is not retried again",
      kMaxOwners));
}

absl::StatusOr<Reply> OwnerLink::Ask(const Request& request, std::size_t parts, Wait* wait) {
  absl::StatusOr<Line> line = TakeLine(parts, wait);
  if (!line.ok()) return WithOutcome(line.status(), wait->has_begun_);
  line->page.Prepare();
  line->channel->Send(request);
  const auto message = Await(line->channel.get(), line->owner, wait);
  Reply reply;
  reply.has_begun = !line->page.Withdraw();
  wait->has_begun_ = wait->has_begun_ || reply.has_begun;
  if (!message.ok()) return WithOutcome(message.status(), wait->has_begun_);
  reply.parts = line->page.Read();
  if (!message->has_value()) return reply;
  if (!Decode(**message, &reply.response.emplace())) {
    return absl::InternalError("malformed response from the owner process");
  }
  MutexLock lock(&mutex_);
  if (line->owner == owner_) idle_.push_back(*std::move(line));
  changed_.NotifyOne();
  return reply;
}

absl::StatusOr<std::optional<std::string_view>> OwnerLink::Await(Channel* channel, int64_t owner,
                                                                 Wait* wait) {
  for (bool is_replaced = false;;) {
    pollfd events = channel->ToPoll();
    WaitForAny({&events, 1}, is_replaced ? absl::ZeroDuration() : Wait::kTick);
    channel->Flush();
    channel->Receive();
    if (const auto message = channel->Take()) return message;
    if (channel->has_ended() || is_replaced) return std::nullopt;
    EVENTLOG_RETURN_IF_ERROR(wait->Tick());
    // Also stop waiting if there is a new owner. The connection may not have closed when the old
    // owner exited, if that process forked a child while it was accepting the connection.
    MutexLock lock(&mutex_);
    is_replaced = owner_ != 0 && owner_ != owner;
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::TakeLine(std::size_t parts, Wait* wait) {
  for (bool may_connect = true;; may_connect = !may_connect) {
    int64_t owner = 0;
    {
      MutexLock lock(&mutex_);
      if (wait->is_refused_) return ClosedError("the log");
      EVENTLOG_RETURN_IF_ERROR(OwnCopy(failure_));
      const bool is_unresponsive =
          wait->wait_policy_ == WaitPolicy::kForPoll && silence_ >= kPollTimeout;
      if (is_unresponsive) return MakeError(ErrorReason::kTimedOut, why_silent_);
      const auto idle = std::find_if(idle_.rbegin(), idle_.rend(), [parts](const Line& line) {
        return line.page.room() >= parts;
      });
      if (idle != idle_.rend()) {
        std::swap(*idle, idle_.back());
        Line line = std::move(idle_.back());
        idle_.pop_back();
        return line;
      }
      if (may_connect) owner = owner_;
      if (owner == 0) changed_.WaitFor(&mutex_, owner_ == 0 ? Wait::kTick : Wait::kTick / 10);
    }
    EVENTLOG_RETURN_IF_ERROR(wait->Tick());
    if (owner == 0) continue;
    absl::StatusOr<Line> line = NewLine(owner, parts, wait);
    // If this process or the owner has run out of file descriptors, wait until another thread's
    // connection becomes idle and reuse it.
    const bool is_scarce = absl::IsResourceExhausted(line.status()) &&
                           Clock::System()->Monotonic() - wait->begun_ < times_.report_unresponsive;
    if (!is_scarce && !absl::IsUnavailable(line.status()) && !absl::IsNotFound(line.status())) {
      return line;
    }
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::NewLine(int64_t owner, std::size_t parts, Wait* wait) {
  const absl::Status gone = absl::UnavailableError("the owner has exited");
  std::optional<OwnedDescriptor> descriptor;
  EVENTLOG_ASSIGN_OR_RETURN(
      auto memory,
      SharedMemory::Create(RoundUp(ReceiptPage::BytesFor(parts), kPageBytes), &descriptor));
  EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<Channel> channel, ConnectToOwner(*place_));
  channel->TakeDescriptor();
  EVENTLOG_ASSIGN_OR_RETURN(auto message, Await(channel.get(), owner, wait));
  if (!message.has_value()) return gone;
  const absl::StatusOr<int64_t> greeted = ReadGreeting(*message, *channel);
  // A new owner must not receive requests until this guest has re-registered its group members.
  if (ReasonOf(greeted.status()) == ErrorReason::kLocked || (greeted.ok() && *greeted != owner)) {
    return gone;
  }
  EVENTLOG_RETURN_IF_ERROR(greeted.status());
  channel->Send(FirstMessage(LineHello{guest_}), descriptor->get());
  EVENTLOG_ASSIGN_OR_RETURN(message, Await(channel.get(), owner, wait));
  Response response;
  if (!message.has_value() || !Decode(*message, &response)) return gone;
  if (!response.status.ok()) {
    return Annotate(response.status, "the owner of the log, " + NameOfPeer(*channel));
  }
  return Line{std::move(channel), ReceiptPage(std::move(memory)), owner};
}

bool OwnerLink::has_owner() const {
  MutexLock lock(&mutex_);
  return owner_ != 0 && silence_ < kPollTimeout;
}

absl::Status OwnerLink::failure() const {
  MutexLock lock(&mutex_);
  return OwnCopy(failure_);
}

absl::Status OwnerLink::health() const {
  MutexLock lock(&mutex_);
  return OwnCopy(health_);
}

void OwnerLink::SetOwner(int64_t owner) {
  MutexLock lock(&mutex_);
  owner_ = owner;
  idle_.clear();
  health_ = absl::OkStatus();
  if (owner != 0) failure_ = absl::OkStatus();
  changed_.NotifyAll();
}

void OwnerLink::SetFailure(const absl::Status& failure) {
  MutexLock lock(&mutex_);
  failure_ = OwnCopy(failure);
  changed_.NotifyAll();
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
    changed_.WaitFor(&mutex_, end - clock->Monotonic());
  phase_ = Phase::kClosed;
  changed_.NotifyAll();
  while (waits_ > 0) changed_.Wait(&mutex_);
  idle_.clear();
}

}  // namespace eventlog::inline v1::internal::multiprocess
