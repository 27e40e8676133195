// Share group membership for Kafka clients (KIP-932). Every member reads all partitions of its
// topics, so nothing is balanced or revoked. In-process workers use the same queues but are not
// members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "engine/engine.h"
#include "kafka/groups/classic_group.h"
#include "kafka/groups/share_records.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/configs.h"

namespace eventlog::inline v1::kafka {

// Not thread-safe.
class ShareMembers {
 public:
  static constexpr std::size_t kMaxMembers = 200;  // per group, as in Kafka

  ShareMembers(internal::Engine* engine, TopicFinder* topics, const Configs* configs)
      : engine_(engine), topics_(topics), configs_(configs) {}

  // Handles a heartbeat. `now` is the current time of any monotonic clock.
  ShareGroupHeartbeatResponse Heartbeat(const ShareGroupHeartbeatRequest& request,
                                        const ClientIdentity& client, absl::Duration now);
  ShareGroupDescribeResponse Describe(const ShareGroupDescribeRequest& request) const;
  bool Has(std::string_view group) const { return groups_.find(group) != groups_.end(); }
  // Returns all share groups, including those without members.
  std::set<std::string> Names() const;
  // Restarts the member's session timeout at `now`.
  void Renew(const std::string& group, const std::string& member_id, absl::Duration now);
  // Removes members whose sessions have expired.
  void Tick(absl::Duration now);
  bool has_members() const { return !groups_.empty(); }
  void Clear() { groups_.clear(); }

 private:
  using Response = ShareGroupHeartbeatResponse;
  struct Topic {
    Uuid id = {};
    int32_t partitions = 0;  // partition count; members read all of them
    friend bool operator==(const Topic&, const Topic&) = default;
  };
  using Topics = std::map<std::string, Topic>;  // by name
  struct Member {
    std::unique_ptr<ShareMembership> membership = {};
    ClientIdentity client = {};
    std::optional<std::string> rack_id = {};
    std::vector<std::string> names = {};  // subscribed topics
    Topics topics = {};                   // subscribed topics that exist
    int32_t epoch = 0;
    int32_t previous_epoch = 0;
    absl::Duration expires = {};
  };
  struct Group {
    std::map<std::string, Member> members = {};
    int32_t epoch = 0;
  };

  // Validates the request independently of the group's state. Returns kNone if it is valid.
  static ErrorCode Check(const ShareGroupHeartbeatRequest& request, std::string* why);
  ErrorCode Join(const ShareGroupHeartbeatRequest& request, const ClientIdentity& client);
  ErrorCode CheckMember(const ShareGroupHeartbeatRequest& request) const;
  ErrorCode Leave(const ShareGroupHeartbeatRequest& request);
  Topics Find(const std::vector<std::string>& names) const;

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Configs* const configs_;
  std::map<std::string, Group, std::less<>> groups_;  // only groups with members
};

}  // namespace eventlog::inline v1::kafka
