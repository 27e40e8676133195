// The interface through which an engine communicates with the other replicas of its log.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/replica_description.h"

namespace eventlog::inline v1::internal {

// A Kafka client's request, which a follower's server passes to the leader's.
struct ForwardedRequest {
  uint32_t listener = 0;  // the index of the address to which the client has connected
  std::string host = {};  // the client's address
  std::string user = {};  // empty if it has not logged in
  std::string frame = {};
  friend bool operator==(const ForwardedRequest&, const ForwardedRequest&) = default;
};

// Receives the response frame, on any thread. It does not block, and may never be called.
using ForwardedAnswer = std::function<void(absl::StatusOr<std::string> frame)>;

// The Kafka server of a replica.
struct ReplicaServer {
  std::vector<std::string> addresses = {};  // one for each listener; empty: there is no server
  // Called on any thread, even after the server was replaced. Does not block.
  std::function<void(ForwardedRequest request, ForwardedAnswer answer)> handle = {};
};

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
  // Whether this many replicas are in sync. With `may_wait`, waits a limited time for them.
  virtual bool AreInSync(int32_t count, bool may_wait) = 0;
  // Whether every member has the records that this replica has applied.
  virtual bool AreAllInSync() const = 0;
  // Returns the epoch if this replica accepts writes, and otherwise 0.
  virtual int64_t Term() const = 0;
  virtual ReplicaSetDescription Describe() const = 0;
  // Whether this is a fixed leader without an address, which no replica can follow.
  virtual bool IsAlone() const = 0;

  // Called when the log begins an erasure. This replica then also erases its stored entries.
  virtual void OnErasure() = 0;
  // Waits until this replica has done that, and until all in-sync replicas have executed the
  // erasure requests below the offset `end` (see replica_erasures.h). Fails with the error of an
  // erasure, or with DeadlineExceeded (kTimedOut) if there is no leader or another one.
  virtual absl::Status AwaitErasure(int64_t end) = 0;

  // Announces the server to the other replicas.
  virtual void SetServer(ReplicaServer server) = 0;
  // Sends the request to the leader's server. The caller holds a Call.
  virtual void Forward(const ForwardedRequest& request, ForwardedAnswer answer) = 0;

  // Called when Log::Reopen recovers the log after a failure, which may lose committed changes that
  // were applied locally. This replica then acts as a follower until it has applied them again.
  virtual void OnReopen() = 0;
  // Used with a manual clock. Runs the pending work of all replicas, and returns the time until
  // more work is due.
  virtual absl::Duration RunDue() = 0;
  // Called when the log closes. The implementation stops modifying the log.
  virtual void Stop() = 0;
};

}  // namespace eventlog::inline v1::internal
