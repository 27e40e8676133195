#include "replication/remote_command.h"

#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

absl::StatusOr<RequestResult> CallReplica(Transport* transport, const std::string& address,
                                          const OperatorCommand& command) {
  const auto promise = std::make_shared<std::promise<absl::StatusOr<std::string>>>();
  auto future = promise->get_future();
  transport->Call(address, Encode(command), [promise](absl::StatusOr<std::string> response) {
    promise->set_value(std::move(response));
  });
  if (future.wait_for(std::chrono::minutes(1)) != std::future_status::ready) {
    return MakeError(ErrorReason::kTimedOut, "no response from the replica at " + address);
  }
  const absl::StatusOr<std::string> response = future.get();
  if (response.ok()) return DecodeRequestResult(*response);
  return Annotate(response.status(),
                  "cannot reach the replica; use its replication address, and a member's "
                  "certificate if the set has TLS");
}

}  // namespace

absl::Status SendCommand(Transport* transport, const std::string& address,
                         const OperatorCommand& command) {
  EVENTLOG_ASSIGN_OR_RETURN(RequestResult result, CallReplica(transport, address, command));
  if (!result.leader.empty()) {
    const std::string leader = result.leader;
    EVENTLOG_ASSIGN_OR_RETURN(result, CallReplica(transport, leader, command));
  }
  return {result.code, result.bytes};
}

}  // namespace eventlog::inline v1::internal
