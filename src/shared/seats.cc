#include "shared/seats.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal::shared {

Seats::Seat::~Seat() {
  MutexLock lock(&seats_->mutex_);
  seats_->seats_.erase(id_);
  seats_->NoteChange();
  if (state_.member.has_value() || state_.worker.has_value()) seats_->AwaitReported();
}

absl::Status Seats::Seat::Check() const {
  if (!is_refused_.load()) return absl::OkStatus();
  MutexLock lock(&seats_->mutex_);
  return OwnCopy(refusal_);
}

void Seats::Seat::SetPartitions(std::vector<TopicPartition> partitions) {
  MutexLock lock(&seats_->mutex_);
  state_.partitions = std::move(partitions);
  seats_->NoteChange();
}

void Seats::Seat::NoteFollowed() {
  MutexLock lock(&seats_->mutex_);
  if (member_ != nullptr) seats_->NoteChange();
}

void Seats::Seat::SetHasJobs(bool has_jobs) {
  has_jobs_.store(has_jobs);
  if (has_jobs) waiters_.Notify();
}

absl::StatusOr<std::unique_ptr<Seats::Seat>> Seats::Add(SeatState state, Membership* member) {
  const bool has_group = state.member.has_value() || state.worker.has_value();
  state.id = ++last_number_;
  state.is_new = has_group;
  std::unique_ptr<Seat> seat(new Seat(this, std::move(state), member));
  {
    MutexLock lock(&mutex_);
    if (has_group && !presence_.has_value()) {
      presence_.emplace(JournalDirectory(engine_->options().directory)).Show(guest_);
    }
    seats_[seat->id()] = seat.get();
    NoteChange();
  }
  if (has_group) EVENTLOG_RETURN_IF_ERROR(AwaitConfirmed(*seat));
  return seat;
}

absl::Status Seats::AwaitConfirmed(const Seat& seat) {
  OwnerLink::Wait wait(link_, Patience::kOfCall);
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(wait.Tick());
    EVENTLOG_RETURN_IF_ERROR(link_->failure());
    MutexLock lock(&mutex_);
    if (seat.state_.is_new) answered_.WaitFor(&mutex_, OwnerLink::Wait::kTick);
    if (!seat.state_.is_new) return OwnCopy(seat.refusal_);
  }
}

void Seats::LetGo(ShareHolder holder) {
  if (!jobs_.LetGo(holder)) return;
  MutexLock lock(&mutex_);
  if (!has_session_) return;
  next_.let_go.push_back(holder);
  AwaitReported();
}

void Seats::Abandon(int64_t number) {
  MutexLock lock(&mutex_);
  if (!has_session_) return;
  next_.abandoned.push_back(number);
  keeper_->Set();
}

void Seats::NoteChange() {
  if (!std::exchange(has_changed_, true) && has_session_) keeper_->Set();
}

void Seats::AwaitReported() {
  constexpr absl::Duration kPatience = absl::Milliseconds(250);
  if (!has_session_) return;
  const int64_t report = next_.number = ++last_report_;
  keeper_->Set();
  if (!link_->has_owner() || taken_report_ < overdue_report_) return;
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + kPatience;
  while (has_session_ && taken_report_ < report && clock->Monotonic() < end) {
    answered_.WaitFor(&mutex_, end - clock->Monotonic());
  }
  if (has_session_ && taken_report_ < report) overdue_report_ = report;
}

bool Seats::has_readers() const {
  MutexLock lock(&mutex_);
  return std::any_of(seats_.begin(), seats_.end(),
                     [](const auto& seat) { return !seat.second->state_.worker.has_value(); });
}

bool Seats::has_members() const {
  MutexLock lock(&mutex_);
  return std::any_of(seats_.begin(), seats_.end(),
                     [](const auto& seat) { return seat.second->member_ != nullptr; });
}

std::vector<SeatState> Seats::States() {
  has_changed_ = false;
  std::vector<SeatState> states;
  for (const auto& [id, seat] : seats_) {
    if (seat->is_refused_.load()) continue;
    if (const Membership* const member = seat->member_) {
      MemberState& state = *seat->state_.member;
      state.has_followed = member->has_followed();  // first: then it has released what it had to
      state.owned = member->Owned();
      state.last_poll_ms = member->last_poll_ms();
    }
    states.push_back(seat->state_);
  }
  return states;
}

Hello Seats::NewHello(uint64_t generation) {
  MutexLock lock(&mutex_);
  has_session_ = true;
  overdue_report_ = 0;
  next_ = {};
  for (const auto& [id, seat] : seats_) {
    if (seat->member_ != nullptr) seat->state_.member->changes = 0;
  }
  return {guest_, generation, States(), jobs_.ClaimFromOwner()};
}

std::optional<Report> Seats::TakeReport(bool with_polls) {
  MutexLock lock(&mutex_);
  const auto has_polled = [](const auto& entry) {
    const Seat& seat = *entry.second;
    return seat.member_ != nullptr &&
           seat.member_->last_poll_ms() != seat.state_.member->last_poll_ms;
  };
  if (has_changed_ || (with_polls && std::any_of(seats_.begin(), seats_.end(), has_polled))) {
    next_.seats = States();
  }
  if (!next_.seats.has_value() && next_.number == 0 && next_.abandoned.empty()) return std::nullopt;
  return std::exchange(next_, {});
}

void Seats::Apply(const News& news, const absl::Status& looked) {
  MutexLock lock(&mutex_);
  taken_report_ = std::max(taken_report_, news.report);
  for (const SeatNews& told : news.seats) {
    const auto found = seats_.find(told.id);
    if (found == seats_.end()) continue;
    Seat* const seat = found->second;
    seat->state_.is_new = false;
    const bool is_change = told.change.has_value() && seat->member_ != nullptr;
    if (!told.refusal.ok() || (is_change && !looked.ok())) {
      Refuse(seat, told.refusal.ok() ? looked : told.refusal);
    } else if (is_change) {
      seat->member_->Tell(*told.change);
      ++seat->state_.member->changes;
      has_changed_ = true;
    } else if (told.has_jobs) {
      seat->SetHasJobs(true);
    }
  }
  answered_.NotifyAll();
}

void Seats::Refuse(Seat* seat, const absl::Status& why) {
  seat->state_.is_new = false;
  seat->refusal_ = OwnCopy(why);
  seat->is_refused_.store(true);
  has_changed_ = true;
  engine_->sleepers()->Notify();
}

void Seats::EndSession() {
  MutexLock lock(&mutex_);
  has_session_ = false;
  answered_.NotifyAll();
}

void Seats::Leave() {
  MutexLock lock(&mutex_);
  presence_.reset();
}

void Seats::BecomeOwner(bool keeps_partitions) {
  MutexLock lock(&mutex_);
  presence_.reset();
  for (const auto& [id, seat] : seats_) {
    if (seat->state_.is_new) Refuse(seat, absl::UnavailableError("this process is the owner now"));
    if (seat->member_ != nullptr && !keeps_partitions) seat->member_->LoseAll();
  }
  jobs_.ClaimIn(engine_);
  answered_.NotifyAll();
}

}  // namespace eventlog::inline v1::internal::shared
