// Limits how much of a backlog goes into one journal group.
#pragma once

#include <cstddef>

namespace eventlog::inline v1::internal {

// One partition, or one wait for many partitions, adds about this much to a group, and the rest to
// later groups. Every other write waits for the current group, which in a replicated log must also
// reach the followers, so a producer's whole buffer in one group would stall them.
inline constexpr std::size_t kGroupShareBytes = 2 << 20;

}  // namespace eventlog::inline v1::internal
