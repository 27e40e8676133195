// Tracks which group members are alive, for tests that advance the clock or reset the broker.
//
// A reset removes all members from their groups, and each finds this out from its next heartbeat.
// Until it has rejoined, such a member is stale: its offsets refer to the deleted topics, so it may
// neither fetch nor commit. Once it has rejoined, its group is resumed: the group starts at the
// beginning of each partition in which it has not committed, whatever its auto.offset.reset.
//
// A Fetch request names neither a group nor a member. Until a member has rejoined and requested its
// offsets, any fetch that could be a continuation of its reads from before the reset therefore
// receives an empty response. A fetch counts as such if its client ID, host and topic match the
// member's, and either it arrives on a connection that fetched the partition before the reset, or
// all connections that did so have closed. A new consumer opens its own connection, so it normally
// reads immediately, even if it has the member's client ID. For a member that does not rejoin, the
// rule expires 5 s after its last heartbeat, or after about 15 s if it is still connected and has
// not yet learned of the reset.
//
// A member that was rebalancing during the reset may rejoin with its old offsets. If it does not
// request the group's committed offsets within a second, it is removed, so that it rejoins again.
// If a stale member's auto-commit fails, Java clients log an error and continue.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "test_broker/clients/drain.h"
#include "test_broker/clients/fetch_positions.h"
#include "test_broker/clients/subscriptions.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class LiveMembers {
 public:
  using Member = Subscriptions::Member;

  LiveMembers(TopicFinder* topics, const Brokers* brokers)
      : topics_(topics), brokers_(brokers), positions_(topics, brokers), subscriptions_(topics) {}

  // Call Note for each request, NoteServed for each that is neither rejected nor stale, and
  // Disconnect when a connection closes.
  void Note(const Exchange& exchange);
  void NoteServed(const Exchange& exchange);
  void Disconnect(uint64_t connection);
  // A member whose coordinator stops is expected to return. Call NoteStop before the broker closes
  // its connections, and NoteStart when any broker has started.
  void NoteStop(int32_t broker);
  void NoteStart();

  // Returns the connected members that sent a heartbeat in the last few seconds of real time.
  std::vector<Member> List() const;
  // Returns the groups that have a running member, which may be stale.
  std::set<std::string> RunningGroups() const;
  // Returns the number of connections of the member's client that have fetched the partition since
  // the member's last rebalance.
  int32_t CountReaders(const Member& member, const TopicPartition& partition) const;
  // Returns the topics of the group's running members.
  std::set<std::string> RunningTopicsOf(const std::string& group) const;
  // Also returns the topics of the members that have stopped since the last reset.
  std::set<std::string> TopicsOf(const std::string& group) const;
  const Subscriptions& subscriptions() const { return subscriptions_; }
  // Appends the members of the group that are not stale.
  void AddConsumers(const std::string& group, std::vector<Drain::Consumer>* consumers) const;

  // Makes all members stale. Call it before the topics are deleted.
  void Reset();
  // These return whether the request is of this kind, and may come from a stale member.
  bool IsStaleFetch(const Exchange& exchange) const;
  bool IsStaleValidation(const Exchange& exchange) const;  // OffsetForLeaderEpoch
  bool IsStaleCommit(const Exchange& exchange) const;
  // Returns whether a stale member is leaving its group. Call it before Note.
  bool IsStaleLeave(const Exchange& exchange) const;
  // Returns whether the JoinGroup request may come from a stale member. Call it before Note.
  bool IsStaleJoin(const Member& member, const Exchange& join) const;
  // Returns the number of the group's running members that are stale.
  std::size_t CountStale(const std::string& group) const;
  // A member that was rejoining during a reset may keep its old offsets. Its commits must be
  // ignored until it requests its offsets. If it does not, EvictIfUnaware makes it stale at a
  // heartbeat and returns it, and the caller must remove it from its group. Call that before Note.
  bool IsUnawareCommit(const Exchange& exchange) const;
  std::optional<Member> EvictIfUnaware(const Exchange& exchange);
  // Returns whether Note has taken a JoinGroup request for that of a new member although it has an
  // id, because the member knew that a reset had removed it.
  bool IsReplaced(const Member& member, const Exchange& join) const;
  bool IsResumed(const std::string& group) const { return resumed_.contains(group); }
  // If `client` is a member of a resumed group, replaces each missing offset in the response to its
  // OffsetFetch with the start of the partition.
  void AddStartOffsets(const std::string& group, const ClientIdentity& client,
                       std::vector<OffsetFetchResponse::Topic>* topics) const;

 private:
  // All times are those of the system's monotonic clock.
  //
  // What a consumer may have been reading before a reset. Some clients continue to fetch while they
  // rejoin, so this applies until they have requested their offsets.
  struct OldReads {
    std::map<std::string, int32_t> partitions = {};  // the count of each topic
    absl::Duration rebalanced_at = {};
    absl::Duration ends_at = -absl::InfiniteDuration();  // for a member that is not stale
    // No heartbeat has told the member about the reset. If it was rejoining anyway, it may keep its
    // offsets, so the reads do not end by themselves.
    bool may_be_unaware = false;
  };
  struct State {
    ClientIdentity client = {};
    std::optional<uint64_t> connection = {};  // of the last heartbeat; nullopt if it has closed
    int32_t broker = 0;                       // of the last heartbeat
    bool is_cut_off = false;                  // that broker has stopped since
    absl::Duration heartbeat_at = {};
    absl::Duration heartbeat_interval = {};  // the longest one so far
    int32_t epoch = 0;                       // the generation or member epoch
    absl::Duration epoch_at = {};            // when `epoch` changed
    bool is_joining = false;                 // the last heartbeat was a request to join
    bool is_classic = true;                  // the group protocol
    bool is_stale = false;
    bool knows_of_reset = false;  // has sent a heartbeat since it became stale
    bool had_stopped = false;     // it was not running at the last reset
    OldReads old_reads = {};
    std::set<TopicPartition> owned = {};  // as a member of a KIP-848 group has reported

    bool IsRunning() const;
    bool MayUseOldOffsets() const;
  };

  template <typename Request>
  void NoteHeartbeat(const Exchange& exchange);
  // These two remove the former state of a consumer that joins the group as `member`, or that has
  // received its id, and return its OldReads.
  OldReads NoteJoin(const Member& member, const Exchange& exchange);
  OldReads NoteNewId(const Member& member, const Exchange& exchange, bool had_topics);
  void NoteOwned(const ConsumerGroupHeartbeatRequest& request, State* state);
  void NoteOffsetFetch(const Exchange& exchange);
  void NoteLeave(const std::string& group, uint64_t connection);
  bool IsStale(const Member& member) const;
  bool MayBeUnaware(const Member& member) const;
  bool KnowsOfReset(const Member& member) const;
  template <typename Request>
  bool IsStaleLeaveHeartbeat(const Exchange& exchange) const;
  // Returns the client's members that may use old offsets, by topic.
  std::map<std::string, FetchPositions::StaleMembers> StaleMembersOf(
      const ClientIdentity& client) const;

  TopicFinder* const topics_;
  const Brokers* const brokers_;
  FetchPositions positions_;
  Subscriptions subscriptions_;
  std::map<Member, State> members_;
  std::set<std::string> resumed_;
};

}  // namespace eventlog::inline v1::kafka
