// Marks a thread that is running user code: an observer, a callback or a partitioner.
#pragma once

#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// While a CallbackScope exists, its thread counts as inside a callback. Scopes may nest.
class CallbackScope {
 public:
  CallbackScope();
  ~CallbackScope();
  CallbackScope(const CallbackScope&) = delete;
  CallbackScope& operator=(const CallbackScope&) = delete;

  // Whether the calling thread is inside a callback, of any log.
  static bool Active();
};

// Returns FailedPrecondition (kInCallback) if the calling thread is inside a callback. Used by API
// calls that wait for callbacks to finish, and so would deadlock if a callback made them.
absl::Status CheckNotInCallback(std::string_view call);

}  // namespace eventlog::inline v1::internal
