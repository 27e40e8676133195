// Client for FrameServer: sends request frames and receives the responses.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "eventlog/tls_options.h"
#include "net/address.h"
#include "net/loop.h"

namespace eventlog::inline v1::net {

// All methods must be called on the loop thread.
class FrameClient {
 public:
  // Called once, on the loop thread. The status is Unavailable if the connection failed or closed.
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string> response)>;

  // Fails with InvalidArgument (kInvalidOption) if `tls` is invalid. `loop` must outlive the
  // client. If a response is larger than `max_frame_bytes` or takes longer than `timeout`, the call
  // fails and its connection is closed.
  static absl::StatusOr<std::unique_ptr<FrameClient>> Create(Loop* loop, const TlsOptions& tls,
                                                             std::size_t max_frame_bytes,
                                                             absl::Duration timeout);
  // Closes all connections. The callbacks of pending calls are never invoked.
  ~FrameClient();

  // Sends a request. Reuses an idle connection to the address if there is one, and otherwise opens
  // a new connection.
  void Call(const Address& address, std::string frame, Done done);

  struct State;  // shared with the connections

 private:
  void GiveUpOldest(const Address& address);
  explicit FrameClient(std::shared_ptr<State> state) : state_(std::move(state)) {}

  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::net
