// Opens a connection to the owner, of any kind.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "io/local_socket.h"
#include "multiprocess/protocol/channel.h"

namespace eventlog::inline v1::internal::multiprocess {

// Describes the peer for error messages, e.g. "process 4711", using this process's PID namespace.
std::string NameOfPeer(const Channel& channel);

// Connects to the owner. Fails like SocketEndpoint::Connect, and with PermissionDenied if the owner
// runs as a different user.
absl::StatusOr<std::unique_ptr<Channel>> ConnectToOwner(const SocketEndpoint& place);

// Parses a greeting and returns the owner's ID. Fails with FailedPrecondition (kLocked) on a
// protocol mismatch, or with the error that the owner sent to reject the connection.
absl::StatusOr<int64_t> ReadGreeting(std::string_view message, const Channel& from);

}  // namespace eventlog::inline v1::internal::multiprocess
