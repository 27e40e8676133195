// Keeps a group for a remote client whose server has stopped, until the client has reconnected.
//
// A LogServer stores a note (see format/offset_commit.h) for each client in each of its groups:
//
//      topic       "__:remote:" + the client's ID
//      partition   1 if the client has an exclusive consumer, and otherwise 0
//      offset      the client's session timeout, in milliseconds
//      metadata    the name of the client's session
//
// The server joins that name in the OffsetStore while it serves the session. A note whose name
// nobody has joined, as after a restart or a failover, *reserves* its group. Such a group assigns
// no partitions and retries no lost jobs. See engine/offsets/reservation_expiry.h for how it ends.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/options.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::internal {

inline constexpr std::string_view kRemoteNote = "__:remote:";
// A LogServer joins this name while it serves the log.
inline constexpr std::string_view kRemoteServerMark = "__:server";
// A reader or follower joins this name. It cannot tell which sessions are served, and so it ignores
// reservations.
inline constexpr std::string_view kOnlookerMark = "__:onlooker";

// Returns the notes that reserve a group.
std::vector<CommittedOffset> Reservations(const OffsetStore& offsets);
bool IsReserved(const OffsetStore& offsets, std::string_view group);
// Fails with FailedPrecondition (kGroupActive) if a consumer with this assignor would keep the
// client of a reservation out of the group.
absl::Status CheckNotReserved(const OffsetStore& offsets, std::string_view group,
                              Assignor assignor);

}  // namespace eventlog::inline v1::internal
