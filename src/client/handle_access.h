// Gives the library access to the private state of its handles.
#pragma once

#include <utility>

namespace eventlog::inline v1::internal {

struct HandleAccess {
  // Creates a handle for `state`, which must have the pointer type of the handle's state.
  template <typename Handle, typename Pointer>
  static Handle Make(Pointer state) {
    Handle handle;
    handle.state_ = std::move(state);
    return handle;
  }
  // Like Make, for a Log whose destructor does not close the log.
  template <typename Handle, typename Pointer>
  static Handle MakeBorrowed(Pointer state) {
    Handle handle = Make<Handle>(std::move(state));
    handle.closes_ = false;
    return handle;
  }
  // Creates a handle that is backed by a Kafka cluster (engine/cluster_handles.h).
  template <typename Handle, typename Pointer>
  static Handle MakeOfCluster(Pointer cluster) {
    Handle handle;
    handle.cluster_ = std::move(cluster);
    return handle;
  }
  // Returns the handle's state pointer, which is null if it was default-constructed or moved from.
  template <typename Handle>
  static auto& State(Handle& handle) {
    return handle.state_;
  }
  // Returns the pointer that replaces the state if the handle is backed by a Kafka cluster.
  template <typename Handle>
  static auto& Cluster(Handle& handle) {
    return handle.cluster_;
  }
};

}  // namespace eventlog::inline v1::internal
