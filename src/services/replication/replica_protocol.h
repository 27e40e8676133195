// The replication state machine of one replica. It tracks the replica's role and the commit point
// (the newest committed entry), and ensures that no committed entry is lost or replaced. It has no
// clock, threads or I/O: the caller writes the entries to the journal, delivers the messages and
// calls the coordinator.
//
// Rules, cited by number in this folder:
// - P2 An ISR member claims the leadership by a compare-and-set of the leadership record, with a
//   new epoch. It becomes the leader when the record names it and has a higher epoch than all of
//   the replica's entries.
// - P3 A new leader first writes an empty entry, which asserts that the leader has all earlier
//   entries. It responds to fetches, appends or changes the ISR only after that entry is durable.
// - P5 An entry of the leader's own epoch is committed when every ISR member has fsynced it. This
//   also commits all earlier entries.
// - P6 The ISR changes by one replica at a time. Until the leadership record has a newer version,
//   commits wait for the members of both the old and the new ISR. A replica is added only if it has
//   all committed entries.
// - P7 A follower's fetch carries the ID of its last durable entry, which acknowledges that entry.
// - P8 A follower replaces its uncommitted entries with those of a leader from a newer epoch, but
//   never replaces a committed entry.
// - P10 A follower adopts the leader's commit point, but not beyond the entries that it has itself.
// - P11 A leader can offer the leadership, by storing the record without a leader. It leads until
//   an ISR member claims it, which P5 and P6 make as safe as the claim of an expired lease.
// - P12 No removal makes the ISR smaller than the record's minimum. If it is smaller, after the
//   record was recovered, nothing is committed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replication/entry.h"
#include "replication/entry_chain.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

// An entry to write to the journal. `after` is the ID of its predecessor. The write supersedes any
// stored entries that follow that predecessor.
struct JournalWrite {
  EntryId after = {};
  ReplicatedEntry entry = {};
};

// Not thread-safe.
class ReplicaProtocol {
 public:
  // Within the limit of a Transport, and enough for a full batch of librdkafka.
  static constexpr std::size_t kMaxResponseBytes = 1000 << 10;
  // Commits start to wait for a replica that is joining the ISR once it is at most this many
  // entries behind the leader.
  static constexpr int64_t kMaxJoiningLag = 1000;

  // `recovered` holds the entries found in the journal. `committed` is an entry known to be
  // committed: either one of those entries or the base of the chain.
  ReplicaProtocol(ReplicaId id, EntryChain recovered, const EntryId& committed);

  ReplicaId id() const { return id_; }
  const EntryChain& chain() const { return chain_; }
  const EntryId& committed() const { return committed_; }
  // Returns the newest entry such that it and all earlier entries are durable.
  EntryId synced() const;
  // Discards the oldest entries from memory until the chain holds at most `max_bytes`, but none
  // after the ID `name`. The entries up to `name` must be committed and applied to the log.
  void Forget(const EntryId& name, std::size_t max_bytes);
  // Discards all entries up to the ID `name`, with the same requirements.
  void ForgetAll(const EntryId& name);
  // Returns the last leadership record that this replica has seen.
  const Leadership& leadership() const { return leadership_; }
  bool IsMember(ReplicaId replica) const;
  // Whether that record's ISR is its whole roster.
  bool AreAllInSync() const;
  // Returns whether this replica is the leader of the record's epoch. leads() also requires that
  // the first entry of that epoch is durable (P3).
  bool is_leader() const { return is_leader_; }
  bool leads() const { return is_leader_ && synced().epoch == epoch_; }

  // --- journal
  // Returns the entries added since the last call, in the order in which they must be written.
  std::vector<JournalWrite> TakeWrites();
  // Reports that the first `writes` entries that TakeWrites has returned are now durable.
  void OnSynced(uint64_t writes);

  // --- coordinator
  void OnLeadership(const Leadership& stored);
  // Claim, Renew, Offer, Add and Remove return a new leadership record, which the caller stores in
  // the coordinator by compare-and-set. Its `version` field is the version to compare with. They
  // return nullopt if the change must not be attempted now.
  std::optional<Leadership> Claim() const;
  // Renew, Offer and Vacate require is_leader(). Any other record of the leader withdraws an offer.
  Leadership Renew() const;
  Leadership Offer() const;
  Leadership Vacate() const;  // like Offer, but this replica leads no longer
  std::optional<Leadership> Add(ReplicaId replica);
  // Returns whether the replica can be added to the ISR now, in which case Add would succeed.
  bool CanAdd(ReplicaId replica) const;
  // Makes commits also wait for a replica that has nearly caught up, until it joins the ISR.
  // Otherwise, under continuous writes, it would never have all committed entries and could not
  // join. Stops waiting for the replica if it has acknowledged nothing new since the previous call,
  // because it may need a full copy or be out of disk space.
  void AwaitJoining(ReplicaId replica);
  void GiveUpJoining(ReplicaId replica);
  ReplicaId joining() const { return joining_; }
  std::optional<Leadership> Remove(ReplicaId replica);
  // Returns the ISR change that Add or Remove proposed, as long as it is unknown whether the
  // coordinator has stored it. The caller must retry the compare-and-set.
  const std::optional<Leadership>& pending() const { return pending_; }

  // --- leader role
  // Appends an entry and returns its ID. Requires leads().
  EntryId Append(std::string body);
  // Handles a fetch. Returns nullopt if this replica is not the leader.
  std::optional<PullResponse> OnPull(const Pull& pull);
  // Returns the followers for which commits wait, possibly with repetitions.
  std::vector<ReplicaId> AwaitedFollowers() const;
  // Returns false for an entry of another epoch.
  bool HasAcknowledged(ReplicaId replica, const EntryId& name) const;
  // Steps down as the leader. The next leader may still commit the uncommitted entries.
  void Resign();

  // --- follower role
  Pull MakePull() const;
  // Handles the leader's response to a fetch. Returns false, and stores no entries, if the leader
  // lacks entries that this follower knows to be committed.
  bool OnResponse(PullResponse response);

 private:
  std::optional<Leadership> Change(std::vector<ReplicaId> members);
  static void SliceToPart(const Pull& pull, PullResponse* response);
  // Appends the part of a large entry that `response` carries to part_. If that completes the
  // entry, moves it to *whole and returns true.
  bool TakePart(const PullResponse& response, ReplicatedEntry* whole);
  void Lead(int64_t epoch);
  void Write(ReplicatedEntry entry);
  void NoteCommitted();

  const ReplicaId id_;
  EntryChain chain_;
  EntryId committed_;
  Leadership leadership_;

  std::vector<JournalWrite> writes_;
  uint64_t written_ = 0;
  // For each entry that is not durable yet, the sequence number of its journal write.
  std::map<EntryId, uint64_t> unsynced_;

  bool is_leader_ = false;
  int64_t epoch_ = 0;  // this replica's epoch, while it is the leader
  // For each follower, the number of the last entry of this epoch that it has acknowledged.
  std::map<ReplicaId, int64_t> confirmed_;
  std::optional<Leadership> pending_;
  std::map<ReplicaId, int64_t> confirmed_before_;  // confirmed_ at the last AwaitJoining
  // A replica that is joining the ISR, and that commits already wait for. 0 if there is none.
  ReplicaId joining_ = 0;
  // On a follower: the large entry that it is receiving, and the prefix that has arrived.
  EntryId part_of_;
  std::string part_;
};

}  // namespace eventlog::inline v1::internal
