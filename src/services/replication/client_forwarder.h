// Passes the requests of Kafka clients from a follower's server to the leader's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "engine/replicas/replicas.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class ClientForwarder {
 public:
  // `state` must outlive this object.
  explicit ClientForwarder(NodeState* state) : state_(*state) {}

  // See Replicas.
  void SetServer(ReplicaServer server) EVENTLOG_LOCKS(state_.mutex);
  void Forward(const ForwardedRequest& request, ForwardedAnswer answer)
      EVENTLOG_LOCKS(state_.mutex);

  void OnRequest(ForwardedRequest request, const Transport::Answer& response)
      EVENTLOG_LOCKS(state_.mutex);
  // Drops the responses that the server still owes, because it may outlive the transport.
  void Stop();

 private:
  struct Owed {
    Mutex mutex;
    uint64_t last ABSL_GUARDED_BY(mutex) = 0;
    std::map<uint64_t, Transport::Answer> responses ABSL_GUARDED_BY(mutex);
    bool is_stopped ABSL_GUARDED_BY(mutex) = false;
  };
  class Debt;

  NodeState& state_;
  decltype(ReplicaServer::handle) handle_ ABSL_GUARDED_BY(state_.mutex);
  const std::shared_ptr<Owed> owed_ = std::make_shared<Owed>();
};

}  // namespace eventlog::inline v1::internal
