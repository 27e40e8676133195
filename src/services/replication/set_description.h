// Implements Replica::Describe.
#pragma once

#include "eventlog/replica_description.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

ReplicaSetDescription DescribeSet(const NodeState& state)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);

}  // namespace eventlog::inline v1::internal
