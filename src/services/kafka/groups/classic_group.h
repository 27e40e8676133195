// One consumer group of Kafka's classic protocol. The members join, the coordinator elects a
// leader, the leader assigns the partitions, and each member fetches its assignment.
//
//   Empty -> PreparingRebalance -> CompletingRebalance -> Stable
//            (members join)        (the leader assigns)
//
// Every membership change returns to PreparingRebalance. This is a pure state machine: the caller
// passes the time from any monotonic clock, and responses are delivered through callbacks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "eventlog/log.h"
#include "kafka/groups/member_notes.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// Not thread-safe. A callback must not call into its group.
class ClassicGroup {
 public:
  using JoinReply = absl::AnyInvocable<void(JoinGroupResponse)>;
  using SyncReply = absl::AnyInvocable<void(SyncGroupResponse)>;
  // Generates a unique id for a new member.
  using MakeId = absl::AnyInvocable<std::string(const ClientIdentity&)>;

  // An empty group waits for more members until none has joined for `initial_delay`.
  explicit ClassicGroup(MakeId make_id, absl::Duration initial_delay = {})
      : make_id_(std::move(make_id)), initial_delay_(initial_delay) {}

  // Replies when all members have joined, or with an error.
  void Join(const JoinGroupRequest& request, int16_t version, const ClientIdentity& client,
            absl::Duration now, JoinReply reply);
  // Replies when the leader has sent the assignment, or with an error.
  void Sync(const SyncGroupRequest& request, absl::Duration now, SyncReply reply);
  ErrorCode Heartbeat(const HeartbeatRequest& request, absl::Duration now);
  ErrorCode Leave(const LeaveGroupRequest::Member& leaving, absl::Duration now);
  // Checks whether this member may commit offsets.
  ErrorCode CheckCommit(const OffsetCommitRequest& request) const;

  // Restarts the member's session timeout and the rebalance timeout, after a test has advanced the
  // clock.
  void Renew(const std::string& member_id, absl::Duration now);
  // Removes expired members, and completes a timed-out rebalance without the members that have not
  // joined. Call it when NextDeadline is reached.
  void Tick(absl::Duration now);
  // Returns an infinite duration if no timeout is pending.
  absl::Duration NextDeadline() const;

  // Returns the members that have been part of a generation.
  MemberNotes Notes() const;
  // Adds the stored members to a new group. An interrupted rebalance starts again.
  void Restore(const GroupNote& group, const MemberNotes& notes, absl::Duration now);

  bool has_members() const { return !members_.empty(); }
  // Returns whether the group can be removed from memory: it has no members and no pending members.
  bool is_idle() const { return members_.empty() && pending_members_.empty(); }
  // Returns whether the group has ever had members.
  bool has_formed() const { return generation_ > 0; }
  std::string_view StateName() const;
  const std::string& protocol_type() const { return protocol_type_; }
  DescribeGroupsResponse::Group Describe() const;
  // Returns the topics that the members subscribe to, or nullopt if they use a custom format.
  std::optional<std::set<std::string>> Subscriptions() const;
  // Returns the members, with their partitions if the leader has assigned them.
  std::vector<GroupDescription::Member> Readers() const;

 private:
  enum class State { kEmpty, kPreparingRebalance, kCompletingRebalance, kStable };
  struct Member {
    std::optional<std::string> instance_id = {};  // set for a static member
    ClientIdentity client = {};
    absl::Duration session_timeout = {};
    absl::Duration rebalance_timeout = {};
    std::vector<JoinGroupRequest::Protocol> protocols = {};
    std::string assignment = {};
    absl::Duration expires = {};
    bool is_new = true;   // it has not been part of a generation yet
    JoinReply join = {};  // set while the member waits for the other members to join
    SyncReply sync = {};  // set while the member waits for the group leader's assignment
  };
  using Members = std::map<std::string, Member>;

  static bool SameProtocols(const Member& member, const JoinGroupRequest& request);
  bool HasCommonProtocol(const JoinGroupRequest& request) const;
  std::string ChooseProtocol() const;
  Members::iterator FindInstance(const std::optional<std::string>& instance_id);
  ErrorCode CheckMember(const std::string& member_id,
                        const std::optional<std::string>& instance_id) const;
  void JoinStatic(Members::iterator known, const JoinGroupRequest& request, int16_t version,
                  const ClientIdentity& client, absl::Duration now, JoinReply reply);
  void Rejoin(Members::iterator member, const JoinGroupRequest& request,
              const ClientIdentity& client, absl::Duration now, JoinReply reply);
  void Update(Members::iterator member, const JoinGroupRequest& request,
              const ClientIdentity& client, absl::Duration now, JoinReply reply);
  JoinGroupResponse CurrentGeneration(const std::string& member_id) const;
  void PrepareRebalance(absl::Duration now);
  void CompleteJoinIfAllJoined(absl::Duration now);
  void CompleteJoin(absl::Duration now);
  void Remove(Members::iterator member, ErrorCode why);
  void AfterRemoval(absl::Duration now);
  void CompleteSyncs(ErrorCode code);
  absl::Duration LongestRebalance() const;

  MakeId make_id_;
  const absl::Duration initial_delay_;
  std::optional<absl::Duration> delayed_until_;  // set during the initial delay
  State state_ = State::kEmpty;
  int32_t generation_ = 0;
  std::string protocol_type_;
  std::string protocol_;  // the chosen protocol, which all members support
  std::string leader_;
  Members members_;
  // Member ids that were issued but have not joined yet, with their expiry times.
  std::map<std::string, absl::Duration> pending_members_;
  // when the current rebalance phase times out
  absl::Duration deadline_ = absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::kafka
