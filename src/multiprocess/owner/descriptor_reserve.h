// Keeps the connections of guests from using the owner's last file descriptors. Each kind of use
// must leave enough for the kinds that it depends on: a guest's session is useless without a
// request line, and both are useless if the owner cannot open the log's files.
//
// A guest normally has two connections. It opens more if its threads write concurrently, and closes
// those after about 5 s without use. It opens none once the existing ones use a quarter of the
// owner's descriptor limit, or of its own; its threads then take turns.
//
// An owner that is close to its limit first closes cached files, and then limits the request lines.
// Guests wait for one for up to 30 s, in the order of their arrival. If that is not enough, Open
// fails with ResourceExhausted in each new guest until a connected one closes the log. If the
// owner's application has used up the descriptors, a guest's write fails with the same error after
// 5 s, or after 30 s if the guest has recently waited for its turn. In a failover, a process whose
// limit is below 256 waits 100 ms, so that another process can become the owner first.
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
