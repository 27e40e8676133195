// Tracks which group members are alive, for tests that advance the clock or reset the broker.
//
// A reset removes all members from their groups, and each finds this out from its next heartbeat.
// Until it has rejoined, such a member is stale: its offsets refer to the deleted topics, so it may
// neither fetch nor commit. Once it has rejoined, its group is resumed: the group starts at the
// beginning of each partition in which it has not committed, whatever its auto.offset.reset.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "kafka/groups/drain.h"
#include "kafka/groups/fetch_positions.h"
#include "kafka/groups/omitted_topics.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class LiveMembers {
 public:
  using Member = std::pair<std::string, std::string>;  // group name and member id

  explicit LiveMembers(TopicFinder* topics)
      : topics_(topics), positions_(topics), omitted_topics_(topics) {}

  // Call Note for each request, and Disconnect when a connection closes.
  void Note(const Exchange& exchange);
  void Disconnect(uint64_t connection);

  // Returns the connected members that sent a heartbeat in the last few seconds of real time.
  std::vector<Member> List() const;
  // Returns the groups that have a running member, which may be stale.
  std::set<std::string> RunningGroups() const;
  // Returns the number of connections of the member's client that have fetched the partition since
  // the member's last rebalance.
  int32_t CountReaders(const Member& member, const TopicPartition& partition) const;
  const OmittedTopics& omitted_topics() const { return omitted_topics_; }
  // Appends the members of the group that are not stale.
  void AddConsumers(const std::string& group, std::vector<Drain::Consumer>* consumers) const;

  // Makes all members stale.
  void Reset();
  // Returns the error with which to reject a fetch or commit of a stale member, or else kNone.
  ErrorCode CheckNotStale(const Exchange& exchange);
  // Returns whether a stale member is leaving its group. Call it before Note.
  bool IsStaleLeave(const Exchange& exchange) const;
  bool IsResumed(const std::string& group) const { return resumed_.contains(group); }
  // If `client` is a member of a resumed group, replaces each missing offset in the response to its
  // OffsetFetch with the start of the partition.
  void AddStartOffsets(const std::string& group, const ClientIdentity& client,
                       std::vector<OffsetFetchResponse::Topic>* topics) const;

 private:
  // All times are those of the system's monotonic clock.
  struct State {
    ClientIdentity client = {};
    std::optional<uint64_t> connection = {};  // of the last heartbeat; nullopt if it has closed
    absl::Duration heartbeat_at = {};
    absl::Duration heartbeat_interval = {};  // the longest one so far
    int32_t epoch = 0;                       // the generation or member epoch
    absl::Duration epoch_at = {};            // when `epoch` changed
    bool is_joining = false;                 // the last heartbeat was a request to join
    bool is_classic = true;                  // the group protocol
    bool is_in_share_group = false;
    bool is_stale = false;
    bool was_starting = false;    // if stale: it had not fetched since its last rebalance
    bool knows_of_reset = false;  // has sent a heartbeat since it became stale
    std::set<TopicPartition> past_start = {};  // if stale: where it does not fetch from offset 0

    bool IsRunning() const;
  };

  template <typename Request>
  void NoteHeartbeat(const Exchange& exchange);
  // Removes the state of a client that joins the group as a new member.
  void NoteJoin(const Member& member, const Exchange& exchange);
  void NoteLeave(const std::string& group, uint64_t connection);
  bool IsStale(const Member& member) const;
  template <typename Request>
  bool IsStaleLeaveHeartbeat(const Exchange& exchange) const;
  // Returns whether a ListOffsets request of this client probably comes from a stale member that
  // is choosing its start offsets, rather than from a consumer that began after the reset.
  bool IsStaleStart(const ClientIdentity& client) const;
  bool IsStaleRead(const Exchange& exchange);
  bool IsStaleCommit(const Exchange& exchange) const;

  TopicFinder* const topics_;
  FetchPositions positions_;
  OmittedTopics omitted_topics_;
  std::map<Member, State> members_;
  std::set<uint64_t> begun_;  // connections that started reading after the reset
  std::set<std::string> resumed_;
};

}  // namespace eventlog::inline v1::kafka
