// Sends an operator's command to a running replica, for the CLI.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "eventlog/replica.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

// Sends a command that needs the leader on to it. Blocks until the command has ended, and returns
// its result, or Unavailable if the replica cannot be reached.
absl::Status SendCommand(Transport* transport, const std::string& address,
                         const OperatorCommand& command);

}  // namespace eventlog::inline v1::internal
