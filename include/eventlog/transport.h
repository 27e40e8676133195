// The network between replicas, and between a LogServer and its clients.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1 {
namespace internal {
class Turns;
}  // namespace internal

// Carries requests and responses as bytes. Any RPC mechanism can implement it; tcp_transport.h has
// one for TCP.
//
// Messages may be lost, delayed, duplicated or reordered. No message exceeds 1 MiB. Implementations
// must be thread-safe, and must outlive every Replica, LogServer and remote log that uses them.
class Transport {
 public:
  // Receives the response to one request. Call it at most once, from any thread. It does not block.
  using Answer = std::function<void(absl::StatusOr<std::string> answer)>;
  // Responds to one request, immediately or later. May be called from any thread, even after the
  // Replica or LogServer is destroyed. It does not block.
  using Handler = std::function<void(std::string request, Answer answer)>;

  virtual ~Transport() = default;

  // Passes every request that arrives at `address` to `handler` from now on, replacing the previous
  // handler. Replica::Open and LogServer::Start return any error from this method.
  [[nodiscard]] virtual absl::Status Serve(const std::string& address, Handler handler) = 0;
  // Frees the address, so that another process can serve it. The default implementation does
  // nothing.
  virtual void StopServing(const std::string& /*address*/) {}
  // Sends a request to the process that serves `address`. Does not block.
  virtual void Call(const std::string& address, std::string request, Answer answer) = 0;
  // Checks that other replicas can reach a replica at this address. Replica::Open calls it with the
  // advertised address, and returns any error. The default implementation returns OK.
  [[nodiscard]] virtual absl::Status CheckReachable(const std::string& /*address*/) {
    return absl::OkStatus();
  }
  // For FaultNetwork, whose replicas take turns on a manual clock. Do not override it.
  virtual std::shared_ptr<internal::Turns> turns() { return nullptr; }
};

}  // namespace eventlog::inline v1
