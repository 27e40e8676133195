// What a leader knows about the health of its followers, and the ISR changes that follow from it.
#pragma once

#include <map>
#include <optional>

#include "absl/time/time.h"
#include "replication/peers.h"
#include "replication/replica_notes.h"
#include "replication/replica_protocol.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. All times are monotonic.
class Followers {
 public:
  // `lease` is ReplicaOptions::replica_lag_time_max. `peers` and `notes` must outlive this object.
  Followers(absl::Duration lease, const Peers* peers, const ReplicaNotes* notes)
      : lease_(lease), peers_(*peers), notes_(*notes) {}

  // Forgets everything, because followers do not fetch from a replica that is not the leader.
  void Begin(const ReplicaProtocol& protocol, absl::Duration now);
  // `has_entries` is whether the response to the fetch has any.
  void OnFetch(const ReplicaProtocol& protocol, const Pull& pull, bool has_entries,
               absl::Duration now);
  void OnAppend(const EntryId& entry, absl::Duration now);
  // The follower is known to be gone or out of order, so it is removed without a timeout.
  void OnLeave(ReplicaId replica) { followers_[replica].last_fetch = kLeft; }
  // Treats every follower that has timed out as having left.
  void GiveUpSilent(absl::Duration now);
  // The commit of `entry` has waited for max_lag() since IsOnSuccessor became true.
  void OnStall(ReplicaProtocol* protocol, const EntryId& entry, absl::Duration now);

  // How long a follower may delay a commit that another follower has acknowledged.
  absl::Duration max_lag() const;
  // Whether an in-sync follower that could take over has acknowledged the entry.
  bool IsOnSuccessor(const ReplicaProtocol& protocol, const EntryId& entry) const;
  // Whether commits wait for at least one follower, and all of those still fetch.
  bool DoAllFetch(const ReplicaProtocol& protocol, absl::Duration now) const;
  // Whether an in-sync follower has timed out, and no other follower fetches either. The fault may
  // then be the leader's.
  bool IsCutOff(const ReplicaProtocol& protocol, absl::Duration now) const;
  // Returns how many in-sync replicas have responded within the lease, including the leader.
  int32_t CountResponding(const ReplicaProtocol& protocol, absl::Duration now) const;
  // Whether an in-sync follower that could take over still fetches.
  bool HasSuccessor(const ReplicaProtocol& protocol, absl::Duration now) const;
  // See ReplicaDescription::lag. It includes the slowest acknowledgement within the lease.
  absl::Duration LagOf(ReplicaId replica, absl::Duration now) const;
  // Returns the oldest entry after which a follower that still fetches can continue, or `limit`.
  EntryId OldestNeeded(const ReplicaProtocol& protocol, EntryId limit, absl::Duration now) const;
  // Whether the replica has caught up, has erased what the leader has, and is not kept out of the
  // ISR for having been slow.
  bool MayJoin(const ReplicaProtocol& protocol, ReplicaId replica, absl::Duration now) const;
  // Proposes the removal or addition of one follower, if any is due.
  std::optional<Leadership> NextChange(ReplicaProtocol* protocol, absl::Duration now);

 private:
  static constexpr absl::Duration kLeft = -absl::InfiniteDuration();

  struct Follower {
    absl::Duration last_fetch = kLeft;
    absl::Duration responded = kLeft;  // like last_fetch, but it stays when the follower leaves
    Pull pull = {};                    // the newest one
    // An entry that it has not acknowledged yet, and when that was appended.
    std::optional<EntryId> missed = {};
    absl::Duration missed_since = {};
    absl::Duration slowest = absl::ZeroDuration();  // acknowledgement, at the following time
    absl::Duration slowest_at = {};
    // When commits last stopped waiting for it because it was slow, and how long it then stays out.
    absl::Duration dropped = -absl::InfiniteDuration();
    absl::Duration backoff = absl::ZeroDuration();
  };

  bool MayLead(ReplicaId replica) const;
  absl::Duration SilenceOf(ReplicaId replica, absl::Duration now) const;
  bool IsBackingOff(const ReplicaProtocol& protocol, ReplicaId replica, absl::Duration now) const;
  void NoteSlow(ReplicaId replica, absl::Duration now);

  const absl::Duration lease_;
  const Peers& peers_;
  const ReplicaNotes& notes_;
  absl::Duration begun_;
  std::map<ReplicaId, Follower> followers_;
  EntryId stalled_;  // the newest argument of OnStall
};

}  // namespace eventlog::inline v1::internal
