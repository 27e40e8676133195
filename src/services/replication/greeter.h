// Exchanges Hello messages, five times per lease and after each change of interest to the others.
// With a coordinator, a replica greets all members. Otherwise only the leader's address is known to
// be reachable, so a follower greets the leader, and learns the roster from it.
#pragma once

#include <memory>
#include <utility>

#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

class Greeter {
 public:
  // Adds this object's task to `thread`. The arguments must outlive it.
  Greeter(NodeState* state, Scheduler* thread) : state_(*state) {
    state_.greet_task = {thread, thread->Add([this] { Greet(); })};
  }

  // Call it before the first task. Responses that arrive after `self` has expired are dropped.
  void SetSelf(std::weak_ptr<Greeter> self) { self_ = std::move(self); }
  void OnRequest(Hello hello, const Transport::Answer& response) EVENTLOG_LOCKS(state_.mutex);

 private:
  void Greet() EVENTLOG_LOCKS(state_.mutex);
  void Take(Hello hello) EVENTLOG_LOCKS(state_.mutex);

  NodeState& state_;
  std::weak_ptr<Greeter> self_;
};

Hello OwnHello(const NodeState& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);

}  // namespace eventlog::inline v1::internal
