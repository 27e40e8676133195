#include "multiprocess/guest/consumer_registry.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal::multiprocess {

ConsumerRegistry::Registration::~Registration() {
  MutexLock lock(&consumers_->mutex_);
  consumers_->consumers_.erase(id_);
  consumers_->NoteChange(id_);
  if (state_.member.has_value() || state_.worker.has_value()) consumers_->AwaitReported();
}

absl::Status ConsumerRegistry::Registration::Check() const {
  if (!is_refused_.load()) return absl::OkStatus();
  MutexLock lock(&consumers_->mutex_);
  return OwnCopy(refusal_);
}

void ConsumerRegistry::Registration::SetPartitions(std::vector<TopicPartition> partitions) {
  MutexLock lock(&consumers_->mutex_);
  state_.partitions = std::move(partitions);
  consumers_->NoteChange(id_);
}

void ConsumerRegistry::Registration::NoteFollowed() {
  MutexLock lock(&consumers_->mutex_);
  if (member_ != nullptr) consumers_->NoteChange(id_);
}

void ConsumerRegistry::Registration::SetHasJobs(bool has_jobs) {
  has_jobs_.store(has_jobs);
  if (has_jobs) waiters_.Notify();
}

absl::StatusOr<std::unique_ptr<ConsumerRegistry::Registration>> ConsumerRegistry::Add(
    RegistrationState state, Membership* member) {
  const bool is_new = (state.member.has_value() || state.worker.has_value()) && engine_->is_guest();
  state.id = ++last_number_;
  state.is_new = is_new;
  std::unique_ptr<Registration> consumer(new Registration(this, std::move(state), member));
  {
    MutexLock lock(&mutex_);
    if (is_new) ShowPresence();
    consumers_[consumer->id()] = consumer.get();
    NoteChange(consumer->id());
  }
  if (is_new) EVENTLOG_RETURN_IF_ERROR(AwaitConfirmed(*consumer));
  return consumer;
}

void ConsumerRegistry::ShowPresence() {
  if (presence_.has_value()) return;
  presence_.emplace(JournalDirectory(engine_->options().directory)).Show(guest_);
}

absl::Status ConsumerRegistry::AwaitConfirmed(const Registration& consumer) {
  OwnerLink::Wait wait(link_, WaitPolicy::kForCall);
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(wait.Tick());
    EVENTLOG_RETURN_IF_ERROR(link_->failure());
    MutexLock lock(&mutex_);
    if (consumer.state_.is_new) confirmed_.WaitFor(&mutex_, OwnerLink::Wait::kTick);
    if (!consumer.state_.is_new) return OwnCopy(consumer.refusal_);
  }
}

void ConsumerRegistry::ReleaseHolder(ShareHolder holder) {
  if (!jobs_.ReleaseHolder(holder)) return;
  MutexLock lock(&mutex_);
  if (!has_session_) return;
  next_.let_go.push_back(holder);
  AwaitReported();
}

void ConsumerRegistry::Abandon(int64_t number) {
  MutexLock lock(&mutex_);
  if (!has_session_) return;
  next_.abandoned.push_back(number);
  monitor_->Set();
}

void ConsumerRegistry::NoteClosing() {
  if (jobs_.empty()) return;
  MutexLock lock(&mutex_);
  next_.closes = true;
  AwaitReported();
}

void ConsumerRegistry::NoteChange(int64_t id) {
  if (!has_session_) return;  // the next Hello lists all consumers
  if (changed_.empty()) monitor_->Set();
  changed_.insert(id);
}

void ConsumerRegistry::AwaitReported() {
  constexpr absl::Duration kReportTimeout = absl::Milliseconds(250);
  if (!has_session_) return;
  const int64_t report = next_.number = ++last_report_;
  monitor_->Set();
  if (!link_->has_owner() || taken_report_ < overdue_report_) return;
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + kReportTimeout;
  while (has_session_ && taken_report_ < report && clock->Monotonic() < end) {
    confirmed_.WaitFor(&mutex_, end - clock->Monotonic());
  }
  if (has_session_ && taken_report_ < report) overdue_report_ = report;
}

bool ConsumerRegistry::has_readers() const {
  MutexLock lock(&mutex_);
  return std::any_of(consumers_.begin(), consumers_.end(), [](const auto& consumer) {
    return !consumer.second->state_.worker.has_value();
  });
}

bool ConsumerRegistry::has_members() const {
  MutexLock lock(&mutex_);
  return std::any_of(consumers_.begin(), consumers_.end(),
                     [](const auto& consumer) { return consumer.second->member_ != nullptr; });
}

const RegistrationState& ConsumerRegistry::CurrentState(Registration* consumer) {
  if (const Membership* const member = consumer->member_) {
    MemberState& state = *consumer->state_.member;
    state.has_followed = member->has_followed();  // read first, so Owned() reflects the releases
    state.owned = member->Owned();
    state.last_poll_ms = member->last_poll_ms();
  }
  return consumer->state_;
}

std::vector<RegistrationState> ConsumerRegistry::States() {
  changed_.clear();
  std::vector<RegistrationState> states;
  for (const auto& [id, consumer] : consumers_) {
    if (!consumer->is_refused_.load()) states.push_back(CurrentState(consumer));
  }
  return states;
}

Hello ConsumerRegistry::NewHello(uint64_t generation) {
  MutexLock lock(&mutex_);
  has_session_ = true;
  overdue_report_ = 0;
  next_ = {};
  for (const auto& [id, consumer] : consumers_) {
    if (consumer->member_ != nullptr) consumer->state_.member->changes = 0;
  }
  return {guest_, generation, States(), jobs_.ClaimFromOwner()};
}

std::optional<Report> ConsumerRegistry::TakeReport(bool with_polls) {
  MutexLock lock(&mutex_);
  for (auto entry = consumers_.begin(); with_polls && entry != consumers_.end(); ++entry) {
    const Registration& consumer = *entry->second;
    if (consumer.member_ != nullptr && !consumer.is_refused_.load() &&
        consumer.member_->last_poll_ms() != consumer.state_.member->last_poll_ms) {
      changed_.insert(consumer.id());
    }
  }
  if (changed_.empty() && !next_.closes && next_.number == 0 && next_.abandoned.empty()) {
    return std::nullopt;
  }
  for (const int64_t id : std::exchange(changed_, {})) {
    const auto found = consumers_.find(id);
    if (found == consumers_.end() || found->second->is_refused_.load()) {
      next_.removed.push_back(id);
    } else {
      next_.consumers.push_back(CurrentState(found->second));
    }
  }
  return std::exchange(next_, {});
}

void ConsumerRegistry::Apply(const Notification& notification, const absl::Status& looked) {
  MutexLock lock(&mutex_);
  taken_report_ = std::max(taken_report_, notification.report);
  for (const ConsumerUpdate& update : notification.consumers) {
    const auto found = consumers_.find(update.id);
    if (found == consumers_.end() || found->second->is_refused_.load()) continue;
    Registration* const consumer = found->second;
    consumer->state_.is_new = false;
    const bool is_change = update.change.has_value() && consumer->member_ != nullptr;
    if (!update.refusal.ok() || (is_change && !looked.ok())) {
      Refuse(consumer, update.refusal.ok() ? looked : update.refusal);
    } else if (is_change) {
      consumer->member_->SetOwnerChange(*update.change);
      ++consumer->state_.member->changes;
      changed_.insert(update.id);
    } else if (update.has_jobs) {
      consumer->SetHasJobs(true);
    }
  }
  confirmed_.NotifyAll();
}

void ConsumerRegistry::Refuse(Registration* consumer, const absl::Status& why) {
  const bool was_new = std::exchange(consumer->state_.is_new, false);
  if (consumer->is_refused_.load()) return;
  // Free the group first. The consumer may rejoin it at once, and this process may become the
  // owner.
  if (!was_new && consumer->member_ != nullptr) consumer->member_->Evict();
  consumer->refusal_ = OwnCopy(why);
  consumer->is_refused_.store(true);
  changed_.insert(consumer->id());
  engine_->notifier()->sleepers()->Notify();
}

void ConsumerRegistry::NoteMissedFailover() {
  MutexLock lock(&mutex_);
  ExpireMembers();
}

void ConsumerRegistry::ExpireMembers() {
  for (const auto& [id, consumer] : consumers_) {
    const std::optional<MemberState>& member = consumer->state_.member;
    if (consumer->state_.is_new || !member.has_value()) continue;
    Refuse(consumer, MakeError(ErrorReason::kGroupActive,
                               "the consumer has lost group " + member->group +
                                   ", because this process missed an owner failover"));
  }
}

void ConsumerRegistry::EndSession() {
  MutexLock lock(&mutex_);
  has_session_ = false;
  confirmed_.NotifyAll();
}

void ConsumerRegistry::Leave() {
  MutexLock lock(&mutex_);
  presence_.reset();
}

void ConsumerRegistry::BecomeOwner(bool keeps_partitions) {
  MutexLock lock(&mutex_);
  presence_.reset();
  if (!keeps_partitions) ExpireMembers();
  for (const auto& [id, consumer] : consumers_) {
    if (consumer->state_.is_new)
      Refuse(consumer, absl::UnavailableError("this process became the owner during the call"));
  }
  jobs_.ClaimIn(engine_);
  confirmed_.NotifyAll();
}

void ConsumerRegistry::BecomeGuest() {
  MutexLock lock(&mutex_);
  std::map<std::string, ShareConsumerOptions> workers;
  for (const auto& [id, consumer] : consumers_) {
    const std::optional<ShareConsumerOptions>& worker = consumer->state_.worker;
    if (worker.has_value()) workers.emplace(worker->group, *worker);
    if (worker.has_value() || consumer->member_ != nullptr) ShowPresence();
  }
  jobs_.MoveOutOf(engine_, workers);
  if (!jobs_.empty()) ShowPresence();
}

}  // namespace eventlog::inline v1::internal::multiprocess
