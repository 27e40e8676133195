// Decides which replica answers a request. A follower sends the clients of partitions and groups to
// the leader. Like a Kafka broker with its controller, it forwards the requests that a client may
// send to any broker.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/engine.h"
#include "engine/replicas/replicas.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, or while it does not run.
class ReplicaRouter {
 public:
  struct Server {
    std::function<void(Exchange)> handle = {};  // takes a request that has just arrived
    std::function<void(Exchange)> serve = {};   // answers it here
    std::function<void(bool leads)> change_role = {};
  };

  // The log is replicated. The pointers must outlive this object.
  ReplicaRouter(internal::Engine* engine, net::Loop* loop, TopicFinder* topics, Server server);

  // Announces the server's addresses, one for each listener, and accepts forwarded requests.
  void Start(std::vector<std::string> addresses, bool has_logins);
  // Call it before the loop is destroyed.
  void Stop();
  // Takes a request of a client that has logged in, or is doing so.
  void Route(Exchange exchange);
  void Disconnect(uint64_t connection);

 private:
  class Mailbox;
  struct Pending {
    Exchange exchange;
    std::unique_ptr<net::Loop::Planned> timer;
  };

  // Waits until the monotonic time `deadline` for this replica to accept the writes of its term.
  void Route(Exchange exchange, absl::Duration deadline);
  void Hold(Exchange exchange, absl::Duration deadline);
  bool IsElected() const;
  void RouteOnFollower(Exchange exchange);
  // Whether this follower's answer to a request for metadata would be current.
  bool KnowsAnswer(const Exchange& exchange) const;
  void Forward(Exchange exchange, absl::Duration timeout);
  void Finish(uint64_t number, absl::StatusOr<std::string> frame);
  // Whether a client that has asked for the leader in vain should turn to another broker.
  bool ShouldLeave(uint64_t connection);
  void Receive(internal::ForwardedRequest request, internal::ForwardedAnswer answer);

  internal::Engine* const engine_;
  internal::Replicas* const replicas_;
  net::Loop* const loop_;
  TopicFinder* const topics_;
  const Server server_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::size_t listeners_ = 0;
  bool has_logins_ = false;
  int64_t term_ = 0;  // at the last request
  uint64_t last_number_ = 0;
  std::map<uint64_t, Pending> forwarded_;
  std::map<uint64_t, Pending> held_;      // by connection
  std::set<uint64_t> refused_producers_;  // connections
  // Since when a connection has received stale metadata, on the monotonic clock.
  std::map<uint64_t, absl::Duration> unanswered_;
};

}  // namespace eventlog::inline v1::kafka
