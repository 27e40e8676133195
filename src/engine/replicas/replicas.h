// The interface through which an engine communicates with the other replicas of its log.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// Implementations are thread-safe.
class Replicas {
 public:
  virtual ~Replicas() = default;
  // Sends a change (format/change.h) to the other replicas and blocks until its outcome is known.
  // If and only if the change is committed, calls `make` to apply it locally. If `make` fails, this
  // replica acts as a follower until it has applied the change. Fails with FailedPrecondition
  // (kNotLeader) if no replica has the change. Fails with DeadlineExceeded (kTimedOut) if another
  // replica became the leader, in which case the change may or may not be committed.
  virtual absl::Status Commit(std::string change, absl::FunctionRef<absl::Status()> make) = 0;
  // Whether another replica is in sync. With `may_wait`, waits a limited time for one.
  virtual bool AreInSync(bool may_wait) = 0;
  // Returns the address of the leader if that is another replica, and otherwise an empty string.
  virtual std::string OtherLeader() const = 0;
  // Called when Log::Reopen recovers the log after a failure, which may lose committed changes that
  // were applied locally. This replica then acts as a follower until it has applied them again.
  virtual void OnReopen() = 0;
  // Used with a manual clock. Runs the pending work of all replicas, and returns the time until
  // more work is due.
  virtual absl::Duration RunDue() = 0;
  // Called when the log closes. No other method is called afterwards, and the implementation stops
  // modifying the log.
  virtual void Stop() = 0;
};

}  // namespace eventlog::inline v1::internal
