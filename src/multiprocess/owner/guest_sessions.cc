#include "multiprocess/owner/guest_sessions.h"

#include <algorithm>
#include <utility>

#include "format/file_names.h"

namespace eventlog::inline v1::internal::multiprocess {

GuestSessions::GuestSessions(const SessionsEnvironment& environment)
    : server_(environment), jobs_(environment.engine, environment.jobs_wake) {}

void GuestSessions::AwaitReconnects(absl::Duration deadline, std::function<void()> resume) {
  awaited_.emplace(JournalDirectory(server_.engine->options().directory));
  reconnect_deadline_ = deadline;
  next_reconnect_check_ = -absl::InfiniteDuration();
  resume_ = std::move(resume);
}

void GuestSessions::CheckReconnects(absl::Duration now) {
  constexpr absl::Duration kInterval = absl::Milliseconds(10);  // to notice guests that exit
  next_reconnect_check_ = now + kInterval;
  if (now < reconnect_deadline_ && awaited_->HasOthersThan(reconnected_)) return;
  awaited_.reset();
  next_reconnect_check_ = absl::InfiniteDuration();
  resume_();
  NoteChange();
  NoteJobs();
}

void GuestSessions::Add(PolledChannel channel, Hello hello) {
  if (hello.guest <= 0 || hello.guest > Presence::kMaxNumber) return;
  const uint64_t id = channel.id();
  const int64_t guest = hello.guest;
  Process(&connections_.emplace(id, Connection{std::move(channel), guest, std::move(hello)})
               .first->second);
}

bool GuestSessions::Read(uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return false;
  found->second.channel.NoteReady();
  Process(&found->second);
  return true;
}

void GuestSessions::Process(Connection* connection) {
  PolledChannel& channel = connection->channel;
  if (IsPaused(connection->guest)) {
    postponed_.insert(channel.id());
    return;
  }
  if (connection->hello.has_value()) Welcome(connection);
  channel.Transfer();
  while (const std::optional<std::string_view> message = channel->Take()) {
    Report report;
    if (!Decode(*message, &report)) return Drop(connection);
    connection->state->Take(std::move(report));
    changed_.insert(connection->guest);
  }
  if (channel->has_ended() || !channel.Arm()) Drop(connection);
}

void GuestSessions::Welcome(Connection* connection) {
  const int64_t guest = connection->guest;
  if (const auto earlier = by_guest_.find(guest); earlier != by_guest_.end()) Drop(earlier->second);
  // The guest's group members keep their partitions only if no other consumer can have been
  // assigned them since. That can have happened if the guest missed an owner, or if this owner has
  // already stopped waiting for guests to reconnect.
  const bool keeps_partitions = awaited_.has_value() && reconnected_.insert(guest).second &&
                                connection->hello->generation + 1 == server_.proof->generation();
  if (awaited_.has_value()) next_reconnect_check_ = -absl::InfiniteDuration();
  connection->state = std::make_unique<ServedGuest>(
      GuestEnvironment{server_.engine, server_.changes_wake, &jobs_,
                       [this, guest] { changed_.insert(guest); }},
      *std::exchange(connection->hello, std::nullopt), keeps_partitions);
  by_guest_[guest] = connection;
  server_.count->store(size());
  const LogOptions& options = server_.engine->options();
  connection->channel->Send(
      multiprocess::Welcome{.log_ms = server_.engine->log_time().NowMs(),
                            .keeps_partitions = keeps_partitions,
                            .limits = {options.max_record_bytes, options.max_write_bytes}},
      server_.proof_descriptor);
}

void GuestSessions::Drop(Connection* connection) {
  if (connection->state != nullptr) by_guest_.erase(connection->guest);
  server_.count->store(size());
  connections_.erase(connection->channel.id());
  server_.engine->scheduler()->Schedule(server_.after_exit, absl::ZeroDuration());
}

void GuestSessions::Resume(int64_t guest) {
  paused_.erase(std::find(paused_.begin(), paused_.end(), guest));
  if (postponed_.empty()) return;
  for (const uint64_t id : std::exchange(postponed_, {})) {
    const auto found = connections_.find(id);
    if (found != connections_.end()) Process(&found->second);  // may postpone it again
  }
}

ServedGuest* GuestSessions::Find(int64_t guest) const {
  const auto found = by_guest_.find(guest);
  return found == by_guest_.end() ? nullptr : found->second->state.get();
}

void GuestSessions::NoteChange() {
  for (const auto& [guest, connection] : by_guest_) {
    if (connection->state->is_listening()) changed_.insert(changed_.end(), guest);
  }
}

void GuestSessions::Step(absl::Duration now) {
  if (next_reconnect_check_ <= now) CheckReconnects(now);
  if (next_join_retry_ <= now) {
    next_join_retry_ = absl::InfiniteDuration();
    NoteChange();
  }
  if (jobs_.due() <= now) jobs_.Dispatch(now);
  for (const int64_t guest : std::exchange(changed_, {})) {
    const auto found = by_guest_.find(guest);
    if (found == by_guest_.end()) continue;
    Connection* const connection = found->second;
    const std::optional<Notification> notification = connection->state->TakeNotification();
    if (connection->state->has_blocked_join()) {
      next_join_retry_ = std::min(next_join_retry_, now + absl::Milliseconds(1));
    }
    if (!notification.has_value()) continue;
    connection->channel->Send(*notification);
    if (postponed_.contains(connection->channel.id()) || connection->channel.Arm()) continue;
    if (IsPaused(guest)) {
      postponed_.insert(connection->channel.id());
    } else {
      Drop(connection);
    }
  }
}

void GuestSessions::Clear(int64_t successor) {
  for (const auto& [guest, connection] : by_guest_) {
    if (successor != 0) connection->channel->Send(Notification{.successor = successor});
  }
  by_guest_.clear();
  connections_.clear();
  server_.count->store(0);
}

}  // namespace eventlog::inline v1::internal::multiprocess
