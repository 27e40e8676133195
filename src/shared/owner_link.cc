#include "shared/owner_link.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "engine/call.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"
#include "shared/door.h"

namespace eventlog::inline v1::internal::shared {
namespace {

constexpr absl::Duration kPatienceOfPoll = absl::Milliseconds(250);
constexpr absl::Duration kPatienceOfDestructor = absl::Seconds(1);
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

OwnerLink::Wait::Wait(OwnerLink* link, Patience patience)
    : link_(link), patience_(patience), begun_(Clock::System()->Monotonic()) {
  {
    MutexLock lock(&link_->mutex_);
    is_refused_ = link_->phase_ >= Phase::kClosing;
    ++link_->waits_;
  }
  outside_.emplace(link_->engine_->gate());
}

OwnerLink::Wait::~Wait() {
  outside_.reset();  // first, so that Close finds the call in one of the two counts
  MutexLock lock(&link_->mutex_);
  if (--link_->waits_ == 0 && link_->phase_ >= Phase::kClosing) link_->changed_.NotifyAll();
}

absl::Status OwnerLink::Wait::Tick() {
  const absl::Duration waited = Clock::System()->Monotonic() - begun_;
  if (waited >= kTick) {
    link_->engine_->HandleNews();  // the log's thread may be waiting here too
    if (IsInterrupted()) {
      return MakeError(ErrorReason::kTimedOut, "the wait for the owner of the log was interrupted");
    }
  }
  MutexLock lock(&link_->mutex_);
  if (is_refused_ || link_->phase_ == Phase::kClosed) return ClosedError("the log");
  if (waited >= kTick && !std::exchange(link_->is_doubted_, true)) link_->keeper_->Set();
  const bool is_hurried = link_->phase_ != Phase::kOpen;
  const bool is_patient = patience_ == Patience::kOfCall && !is_hurried;
  const absl::Duration limit = is_patient                       ? link_->times_.give_up
                               : patience_ == Patience::kOfPoll ? kPatienceOfPoll
                                                                : kPatienceOfDestructor;
  // A call that has come late gives the owner its whole time, unless it is in a hurry.
  if (link_->silence_ < limit || (is_patient && waited < limit)) return absl::OkStatus();
  return MakeError(is_hurried ? ErrorReason::kClosed : ErrorReason::kTimedOut,
                   (is_hurried ? "the log is closed, and " : "") + link_->why_silent_);
}

absl::Status OwnerLink::Wait::NoteOwnerEnded() {
  constexpr int kMostOwners = 3;
  if (++owners_ended_ < kMostOwners) return absl::OkStatus();
  return absl::InternalError(
      fmt::format("{} owners of the log have ended while they worked on this call, so no further "
                  "one gets it",
                  kMostOwners));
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
  if (!Decode(**message, &reply.answer.emplace())) {
    return absl::InternalError("the owner of the log has answered with bytes that are no answer");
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
    // A child that the owner forked in the moment of an accept keeps that connection open.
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
      const bool is_hopeless = wait->patience_ == Patience::kOfPoll && silence_ >= kPatienceOfPoll;
      if (is_hopeless) return MakeError(ErrorReason::kTimedOut, why_silent_);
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
    // Without a descriptor, here or in the owner, it waits for the line of another thread.
    const bool is_scarce = absl::IsResourceExhausted(line.status()) &&
                           Clock::System()->Monotonic() - wait->begun_ < times_.tell_silence;
    if (!is_scarce && !absl::IsUnavailable(line.status()) && !absl::IsNotFound(line.status())) {
      return line;
    }
  }
}

absl::StatusOr<OwnerLink::Line> OwnerLink::NewLine(int64_t owner, std::size_t parts, Wait* wait) {
  const absl::Status gone = absl::UnavailableError("the owner has gone");
  std::optional<OwnedDescriptor> descriptor;
  EVENTLOG_ASSIGN_OR_RETURN(
      auto memory,
      SharedMemory::Create(RoundUp(ReceiptPage::BytesFor(parts), kPageBytes), &descriptor));
  EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<Channel> channel, Knock(*place_));
  channel->TakeDescriptor();
  EVENTLOG_ASSIGN_OR_RETURN(auto message, Await(channel.get(), owner, wait));
  if (!message.has_value()) return gone;
  const absl::StatusOr<int64_t> greeted = ReadGreeting(*message, *channel);
  // Another owner may only be called when the members of this guest have come back to it.
  if (ReasonOf(greeted.status()) == ErrorReason::kLocked || (greeted.ok() && *greeted != owner)) {
    return gone;
  }
  EVENTLOG_RETURN_IF_ERROR(greeted.status());
  channel->Send(FirstMessage(LineHello{guest_}), descriptor->get());
  EVENTLOG_ASSIGN_OR_RETURN(message, Await(channel.get(), owner, wait));
  Answer answer;
  if (!message.has_value() || !Decode(*message, &answer)) return gone;
  if (!answer.status.ok()) {
    return Annotate(answer.status, "the owner of the log, " + NameOfPeer(*channel));
  }
  return Line{std::move(channel), ReceiptPage(std::move(memory)), owner};
}

bool OwnerLink::has_owner() const {
  MutexLock lock(&mutex_);
  return owner_ != 0 && silence_ < kPatienceOfPoll;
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

bool OwnerLink::is_doubted() const {
  MutexLock lock(&mutex_);
  return is_doubted_;
}

void OwnerLink::SetSilence(absl::Duration silence, std::string why) {
  bool is_back = false;
  {
    MutexLock lock(&mutex_);
    is_back = std::exchange(silence_, silence) >= kPatienceOfPoll && silence < kPatienceOfPoll;
    why_silent_ = std::move(why);
    if (silence == absl::ZeroDuration()) is_doubted_ = false;
  }
  if (is_back) engine_->sleepers()->Notify();  // share consumers can ask again
}

void OwnerLink::Hurry() {
  MutexLock lock(&mutex_);
  phase_ = std::max(phase_, Phase::kHurried);
}

void OwnerLink::Close(absl::Duration timeout) {
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + std::min(timeout, kPatienceOfDestructor);
  MutexLock lock(&mutex_);
  phase_ = std::max(phase_, Phase::kClosing);
  while (waits_ > 0 && clock->Monotonic() < end)
    changed_.WaitFor(&mutex_, end - clock->Monotonic());
  phase_ = Phase::kClosed;
  changed_.NotifyAll();
  while (waits_ > 0) changed_.Wait(&mutex_);
  idle_.clear();
}

}  // namespace eventlog::inline v1::internal::shared
