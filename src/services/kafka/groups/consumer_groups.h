// Consumer groups of the newer protocol (KIP-848). The coordinator assigns the partitions and sends
// each member its assignment in heartbeat responses. In-process consumers are members of the same
// groups (group/memberships.h).
//
// To revoke partitions, the coordinator sends the member an assignment without them. They become
// free when the member's heartbeat no longer lists them. Only then does this member receive
// partitions that other members have released.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "engine/offsets/offset_records.h"
#include "group/memberships.h"
#include "kafka/groups/member_store.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/request/topic_finder.h"
#include "kafka/security/acls.h"
#include "kafka/topics/configs.h"

namespace eventlog::inline v1::kafka {

// Not thread-safe.
class ConsumerGroups {
 public:
  // When there are more groups than this, groups without members are removed from memory.
  static constexpr std::size_t kMaxGroups = 1000;

  ConsumerGroups(internal::Engine* engine, TopicFinder* topics, const Configs* configs,
                 const Acls* acls, MemberStore* store)
      : engine_(engine), topics_(topics), configs_(configs), acls_(acls), store_(store) {}

  // Handles a heartbeat. `now` is the current time of any monotonic clock.
  ConsumerGroupHeartbeatResponse Heartbeat(const ConsumerGroupHeartbeatRequest& request,
                                           const ClientIdentity& client, const Principal& sender,
                                           absl::Duration now);
  ConsumerGroupDescribeResponse Describe(const ConsumerGroupDescribeRequest& request) const;
  // Checks whether a member may commit offsets. Returns nullopt if the group has no KIP-848
  // members.
  std::optional<ErrorCode> CheckCommit(const OffsetCommitRequest& request) const;
  // Checks whether a member may fetch offsets.
  ErrorCode CheckFetch(const OffsetFetchRequest::Group& request) const;
  // Removes a member at the request of an admin client.
  ErrorCode Leave(const std::string& group, const LeaveGroupRequest::Member& member);
  // Whether the group currently has members.
  bool Has(std::string_view group) const;
  // Returns the state of a non-empty group: "Reconciling" until every member has its target
  // assignment, and then "Stable".
  std::string_view StateName(std::string_view group) const {
    return engine_->memberships()->IsSettled(group) ? "Stable" : "Reconciling";
  }
  bool Knows(std::string_view group) const { return groups_.find(group) != groups_.end(); }
  void AddNames(std::set<std::string>* names) const;
  // Removes the group from memory, unless it has members.
  void Forget(const std::string& group);
  // Restarts the member's timeouts after a test has advanced the clock.
  void Renew(const std::string& group, const std::string& member_id, absl::Duration now);
  // Removes members whose session has expired, or that have not released revoked partitions in
  // time.
  void Tick(absl::Duration now);
  bool has_members() const;
  MemberNotes Notes(const std::string& group) const;
  // Adds the stored members with their partitions, unless the group has other members.
  void Restore(const std::string& group, const MemberNotes& notes, absl::Duration now);
  void Clear() { groups_.clear(); }

 private:
  static constexpr std::string_view kUniform = "uniform";
  static constexpr std::string_view kRange = "range";

  struct Member {
    std::unique_ptr<internal::Membership> membership;
    ClientIdentity client = {};
    Principal sender = {};
    std::optional<std::string> instance_id = {};  // set for a static member
    bool is_away = false;  // a static member that left temporarily and may be replaced
    std::vector<std::string> names = {};  // topics subscribed by name
    std::string regex = {};               // topics subscribed by pattern
    std::string assignor = std::string(kUniform);
    // the topics from `names` and `regex`, as last reported to the group
    std::vector<std::string> topics = {};
    absl::Duration rebalance_timeout = {};
    int32_t epoch = 0;
    int32_t previous_epoch = 0;
    int32_t restored_epoch = 0;  // added to the group's generation, which a restart resets
    std::vector<TopicPartition> assigned = {};  // sorted
    // ids of the topics in `assigned`, to detect recreated topics
    std::map<std::string, int32_t> topic_ids = {};
    std::vector<TopicPartition> revoked = {};  // revoked, but not yet released by the client
    absl::Duration expires = {};
    absl::Duration revoked_until = absl::InfiniteDuration();
  };
  using Members = std::map<std::string, Member>;
  using Response = ConsumerGroupHeartbeatResponse;

  // Validates the request independently of the group's state. Returns kNone if it is valid.
  static ErrorCode Check(const ConsumerGroupHeartbeatRequest& request, std::string* why);
  ErrorCode Join(const ConsumerGroupHeartbeatRequest& request, const ClientIdentity& client,
                 const std::string& member_id);
  ErrorCode Leave(const ConsumerGroupHeartbeatRequest& request, absl::Duration now);
  std::optional<Member> Restored(const std::string& group, std::string_view bytes,
                                 absl::Duration now);
  // Returns kFencedInstanceId if another member holds this instance id.
  static ErrorCode CheckInstance(const Members& members, const std::string& member_id,
                                 const std::optional<std::string>& instance_id);
  ErrorCode CheckEpoch(const Member& member, const ConsumerGroupHeartbeatRequest& request);
  // Updates the member's subscription, matching its pattern against the existing topics that the
  // client may describe. Returns whether the subscription changed.
  absl::StatusOr<bool> Subscribe(Member* member);
  // Updates the subscription of this member, and of all other members that subscribe by pattern.
  // Otherwise all partitions of a new topic would be assigned to the first member that sends a
  // heartbeat, and then be reassigned.
  ErrorCode SubscribeWithOthers(Members* members, Member* member);
  // Reconciles the member with its target assignment. Returns whether its assignment changed.
  bool Follow(const ConsumerGroupHeartbeatRequest& request, absl::Duration now, Member* member);
  bool HasAssigned(const Member& member, const Response::Topic& read);
  bool StillReads(const ConsumerGroupHeartbeatRequest& request, const TopicPartition& partition);
  Response::Assignment AssignmentOf(const Member& member);
  ConsumerGroupDescribeResponse::Assignment Described(
      const std::vector<TopicPartition>& partitions) const;
  void Remove(const std::string& group, const std::string& member_id);
  // Return the group's session timeout and the member's heartbeat interval.
  absl::Duration SessionTimeout(const std::string& group) const;
  int32_t HeartbeatMs(const std::string& group, const Member& member) const;

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Configs* const configs_;
  const Acls* const acls_;
  MemberStore* const store_;
  std::map<std::string, Members, std::less<>> groups_;  // includes empty groups
  int64_t last_member_ = 0;
};

}  // namespace eventlog::inline v1::kafka
