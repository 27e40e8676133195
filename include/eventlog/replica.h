// Replicates a log across machines: one replica leads, and the others follow and can take over.
// Link eventlog::replication.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/base/attributes.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/eventlog.h"             // IWYU pragma: export
#include "eventlog/replica_description.h"  // IWYU pragma: export
#include "eventlog/transport.h"            // IWYU pragma: export

namespace eventlog::inline v1 {
namespace internal {
class ReplicaNode;
}  // namespace internal

// An external store for one value that all replicas of a log can read and update. The value records
// the leader and the replicas that may take over. A database row is sufficient.
//
// Leadership is a lease that the leader renews in this value, by its own clock; an implementation
// needs no notion of time. Implementations must be thread-safe, may block for a few seconds, and
// must outlive every Replica that uses them. If the value is lost, the replicas restore it.
class Coordinator {
 public:
  // The stored value and its version.
  struct Entry {
    std::string value = {};
    int64_t version = 0;  // increases with each change; 0: nothing has been stored yet
    // Set it if the store may have lost changes since the value was stored, as in the failover of a
    // database. A replica then replaces the value only after comparing its log with the others'.
    bool may_be_rolled_back = false;
  };

  virtual ~Coordinator() = default;

  // Returns the current value, never a stale one. After any error the value is unknown. Most errors
  // are treated as transient, and the replica retries. Unauthenticated, PermissionDenied and
  // Unimplemented mean that a setting must be changed, and AwaitLeadership returns them.
  [[nodiscard]] virtual absl::StatusOr<Entry> Read() = 0;
  // Replaces the value and returns its new version. Aborted: the version is no longer `version`,
  // and nothing was changed. After any other error the value may or may not have changed.
  [[nodiscard]] virtual absl::StatusOr<int64_t> CompareAndSet(int64_t version,
                                                              std::string_view value) = 0;
};

// How a replica finds the others. Checked by Replica::Open.
struct ReplicaOptions {
  // The transport to the other replicas. Never null.
  Transport* transport = nullptr;
  // The address on which this replica listens and others reach it, in the transport's format:
  // "10.0.0.2:7000". Empty: no replica can follow it, so it never replaces another leader.
  std::string address = {};
  // The address of the leader to follow until Promote. Empty: this replica leads, or the
  // coordinator determines the leader.
  std::string leader = {};
  // Elects the leader, and replaces a failed one. Mutually exclusive with `leader`. Null: failover
  // is manual.
  Coordinator* coordinator = nullptr;
  // How long a replica may be unresponsive. After that it leaves the in-sync replicas (ISR),
  // appends stop waiting for it, and an unresponsive leader is replaced. If no follower responds,
  // they have half as long again to take over. A follower may lag behind another for a tenth of
  // this time, but at least 100 ms. Must be the same for all replicas of a log. Default 10 s;
  // 100 ms to 1 h.
  absl::Duration replica_lag_time_max = absl::Seconds(10);
  // Limits the rate at which this replica reads from the leader while it copies a log, so that the
  // leader can serve other work. 0: no limit. Default 0; 0 or more.
  int64_t copy_bytes_per_second = 0;
  // The address at which other replicas reach this one, if it differs from the listening address:
  // behind a container's port mapping, or when `address` is "0.0.0.0:7000". They learn it from the
  // coordinator. Default: `address`.
  std::string advertised_address = {};
};

// A leader or follower of a replicated log. Its topics, records, configs, committed offsets and
// work queues are the leader's. Thread-safe. It can be moved while no method runs. Destroying it
// closes the log.
//
// An append returns when all in-sync replicas have the record on disk, regardless of the topic's
// durability. Consumers see it only from then on, so they never read a record that a failover would
// lose. DeadlineExceeded (kTimedOut): leadership was lost during the call, and the record may or
// may not exist.
//
// With a coordinator, writes require a minimum of in-sync replicas, which becomes 2 once three are
// in sync. If fewer respond for replica_lag_time_max, the leader acts like a follower until more
// do. A topic can require more, with Durability::kReplicated (2) or Kafka's min.insync.replicas: an
// append waits up to replica_lag_time_max for them, and then returns Unavailable
// (kNotEnoughReplicas: nothing was appended).
//
// A follower supports all reads. Calls that change the log return FailedPrecondition (kNotLeader).
// Handles that were opened on a follower keep working when it becomes the leader.
class Replica {
 public:
  // Opens the log and starts leading or following. An empty directory becomes a copy of the
  // leader's log. A standalone log loses its open Kafka transactions. Does not wait for other
  // replicas. Blocks on the disk. InvalidArgument
  // (kInvalidOption: including a repairing recovery_mode); FailedPrecondition: it would be the
  // leader, but its copy of the log is incomplete; errors of Log::Open, Transport::Serve and
  // Transport::CheckReachable.
  [[nodiscard]] static absl::StatusOr<Replica> Open(LogOptions log, ReplicaOptions options);

  Replica();  // closed
  ~Replica();
  Replica(Replica&&) noexcept;
  Replica& operator=(Replica&&) noexcept;

  // Returns the log, which is used like any other. It lives as long as this replica, even if the
  // replica is moved. Closing it ends replication and gives up leadership, which another in-sync
  // replica then claims immediately.
  Log& log() & ABSL_ATTRIBUTE_LIFETIME_BOUND;

  // Waits until this replica is the leader. Call it before the service starts using the log.
  // DeadlineExceeded (kTimedOut: the message has the last error from the leader or coordinator);
  // Unauthenticated, PermissionDenied, Unimplemented (the coordinator rejects this replica);
  // FailedPrecondition (kClosed; kPoisoned: call Log::Reopen, or close and reopen the replica if
  // the message says so); InvalidArgument (kWrongLog: the leader or the coordinator belongs to
  // another log); DataLoss (kCorruptData).
  [[nodiscard]] absl::Status AwaitLeadership(absl::Duration timeout = absl::InfiniteDuration());
  // Makes this replica the leader, with all the data that it has. Stop the old leader first. OK if
  // it is already the leader. FailedPrecondition (kClosed; kPoisoned; a coordinator elects the
  // leader; the copy of the log is incomplete). Blocks on the disk.
  [[nodiscard]] absl::Status Promote();

  // The next four methods block until the leadership record has changed. They fail with the
  // coordinator's errors, and with FailedPrecondition (kClosed; kNotLeader: except ForceLeadership,
  // call them on the leader; there is no coordinator, which only RemoveMember does not need).
  //
  // Finishes the writes in progress, and returns once an in-sync follower has been elected.
  // FailedPrecondition: there is none.
  [[nodiscard]] absl::Status StepDown();
  // Changes the minimum of in-sync replicas. With 1, the loss of the leader's disk can lose
  // acknowledged records. InvalidArgument (kInvalidOption): more than are in sync, or 1 while three
  // are.
  [[nodiscard]] absl::Status SetMinInSync(int32_t count);
  // Forgets a member that has stopped for good, whose directory can then never rejoin. Until then,
  // the set is degraded, and compaction keeps all tombstones. A new replica at the same address
  // replaces a member without this call. NotFound; FailedPrecondition: it is running, or needed for
  // the minimum of in-sync replicas.
  [[nodiscard]] absl::Status RemoveMember(std::string_view name);
  // Makes this replica the leader after all in-sync replicas are lost. **The records that only they
  // had are lost too**, and a replica that returns with such records stops with kWrongLog. Lowers
  // the minimum of in-sync replicas to the number that can be reached. Takes half of
  // replica_lag_time_max. FailedPrecondition: there is a leader, or a more complete replica can be
  // reached; the message names it.
  [[nodiscard]] absl::Status ForceLeadership();

  // Returns the members and their state. May wait for an fsync, but not for the network.
  ReplicaSetDescription Describe() const;
  // Returns the leader's address, or an empty string if it is unknown. May wait for an fsync, but
  // not for the network. An application on a follower can redirect its clients there.
  std::string leader() const;
  // Returns the staleness of this replica's state: zero on the leader, infinite before the first
  // contact with a leader. May wait for an fsync, but not for the network.
  absl::Duration lag() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1
