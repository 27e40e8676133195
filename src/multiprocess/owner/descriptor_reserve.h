// Keeps the connections of guests from using the owner's last file descriptors. Each kind of use
// must leave enough for the kinds that it depends on: a guest's session is useless without a
// request line, and both are useless if the owner cannot open the log's files.
#pragma once

#include "absl/status/status.h"

namespace eventlog::inline v1::internal::multiprocess {

// The descriptors that must be free after the owner has accepted a connection.
inline constexpr int kReserveForFiles = 4;
// Those that must be free after it has kept one. The difference lets it accept further connections.
inline constexpr int kReserveForConnections = kReserveForFiles + 3;
// After it has admitted a guest, it must also have or be able to add this many request lines.
inline constexpr int kReservedLines = 3;

// Returns the ResourceExhausted error for a connection that the owner rejects.
absl::Status TooFewDescriptors();
// Fails with that error unless this process can open `count` more descriptors.
absl::Status CheckFreeDescriptors(int count);

}  // namespace eventlog::inline v1::internal::multiprocess
