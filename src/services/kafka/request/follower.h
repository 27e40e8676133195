// A server names itself as the leader of every partition and the coordinator of every group. If its
// log is a follower, a client would retry the usual errors until it times out, so the server sends
// a final error as long as another replica is the leader.
#pragma once

#include "absl/status/status.h"
#include "engine/engine.h"
#include "eventlog/errors.h"
#include "kafka/protocol/error_code.h"

namespace eventlog::inline v1::kafka {

inline constexpr ErrorCode kFollowerError = ErrorCode::kPolicyViolation;

// Like CodeOf, for the result of a call that changes the log.
inline ErrorCode CodeOfChange(const absl::Status& status, internal::Engine* engine) {
  const bool follows =
      ReasonOf(status) == ErrorReason::kNotLeader && !engine->replicator().OtherLeader().empty();
  return follows ? kFollowerError : CodeOf(status);
}

}  // namespace eventlog::inline v1::kafka
