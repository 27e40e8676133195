#include "replication/greeter.h"

#include <set>
#include <string>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether the two replicas have the same log, possibly before and after a promotion.
bool AreRelated(const Lineage& a, const Lineage& b) {
  return a.log == Uuid() || b.log == Uuid() || a.log == b.log || a.parent == b.log ||
         b.parent == a.log;
}

}  // namespace

Hello OwnHello(const NodeState& state) {
  const ReplicaProtocol& protocol = *state.protocol;
  absl::Status error = state.failure;
  error.Update(state.engine->health().Check());
  error.Update(state.LastError());
  Hello hello = {.replica = protocol.id(),
                 .lineage = state.notes.lineage,
                 .address = state.options.advertised_address,
                 .kafka_addresses = state.kafka_addresses,
                 .last = state.IsIncomplete() ? EntryId() : protocol.chain().last(),
                 .committed = protocol.committed(),
                 .erased = state.notes.erased,
                 .erasure_failed = state.erasure_failed,
                 .error = std::string(error.message()),
                 .takes_changes = state.takes_changes};
  if (!protocol.is_leader()) return hello;
  hello.record = protocol.leadership();
  const absl::Duration now = state.clock->Monotonic();
  for (const Roster::Member& member : hello.record->roster.members) {
    if (member.id == protocol.id()) continue;
    hello.lags.push_back(
        {member.id, absl::ToInt64Milliseconds(state.followers.LagOf(member.id, now))});
  }
  return hello;
}

void Greeter::Greet() {
  state_.greet_task.Schedule(state_.options.replica_lag_time_max / 5);
  std::set<std::string> addresses;
  std::string request;
  {
    MutexLock lock(&state_.mutex);
    if (state_.stopped) return;
    if (!state_.protocol->is_leader()) addresses.insert(state_.leader);
    for (const Roster::Member& member : state_.notes.roster.members) {
      if (state_.options.coordinator != nullptr) addresses.insert(member.address);
    }
    request = Encode(OwnHello(state_));
  }
  for (const std::string& address : addresses) {
    if (address.empty() || address == state_.options.advertised_address) continue;
    state_.options.transport->Call(address, request,
                                   [weak = self_](const absl::StatusOr<std::string>& response) {
                                     const auto greeter = weak.lock();
                                     if (greeter == nullptr || !response.ok()) return;
                                     if (auto hello = DecodeHello(*response); hello.ok())
                                       greeter->Take(*std::move(hello));
                                   });
  }
}

void Greeter::OnRequest(Hello hello, const Transport::Answer& response) {
  Take(std::move(hello));
  absl::StatusOr<std::string> own = NotLeaderError();
  if (const MutexLock lock(&state_.mutex); !state_.stopped) own = Encode(OwnHello(state_));
  response(std::move(own));
}

void Greeter::Take(Hello hello) {
  MutexLock lock(&state_.mutex);
  const ReplicaProtocol& protocol = *state_.protocol;
  if (state_.stopped || hello.replica == protocol.id() ||
      !AreRelated(hello.lineage, state_.notes.lineage) ||
      state_.notes.roster.IsRemoved(hello.replica)) {
    return;
  }
  const bool has_record = state_.options.coordinator != nullptr || protocol.is_leader();
  if (!has_record && hello.record.has_value()) state_.SetRoster(hello.record->roster);
  const ReplicaId replica = hello.replica;
  const absl::Duration now = state_.clock->Monotonic();
  state_.peers.OnHello(std::move(hello), now);
  state_.changed.NotifyAll();
  if (!protocol.is_leader() || !state_.coordinator_error.ok()) return;
  if (protocol.leadership().roster.Find(replica) == nullptr ||
      state_.followers.MayJoin(protocol, replica, now)) {
    state_.coordinate_task.Schedule(absl::ZeroDuration());
  }
}

}  // namespace eventlog::inline v1::internal
