// Remembers which topics the consumers of a test broker read. A coordinator forgets the
// subscription of a member that a reset has removed or that has exited, but a test still expects
// its commits.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "test_broker/clients/omitted_topics.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class Subscriptions {
 public:
  using Member = std::pair<std::string, std::string>;  // group name and member id
  using MemberFilter = absl::FunctionRef<bool(const Member&)>;

  explicit Subscriptions(TopicFinder* topics) : topics_(topics), omitted_topics_(topics) {}

  // Call Note for each request, and Disconnect when a connection closes.
  void Note(const Exchange& exchange);
  void Disconnect(uint64_t connection) { omitted_topics_.Disconnect(connection); }

  // These apply a request that can change the member's subscription.
  void Update(const Member& member, const ClientIdentity& client, const JoinGroupRequest& request);
  void Update(const Member& member, const ClientIdentity& client,
              const ConsumerGroupHeartbeatRequest& request);
  void Update(const Member& member, const ClientIdentity& client,
              const ShareGroupHeartbeatRequest& request);
  bool AreEqual(const Member& one, const Member& other) const;
  // Records that `member` is the same consumer as `former`. It inherits the subscription unless it
  // has one.
  void Replace(const Member& former, const Member& member);
  // Forgets everything except the members to keep. Call it before the topics are deleted.
  void Reset(MemberFilter keep);

  // The results include the existing topics that match a member's regular expression.
  std::set<std::string> TopicsOf(const Member& member) const;
  std::set<std::string> TopicsOf(const std::string& group, MemberFilter include) const;
  // Returns the topics whose offsets were requested by consumers that assign partitions to
  // themselves and have committed for this group.
  std::set<std::string> SelfAssignedTopicsOf(const std::string& group) const;

 private:
  struct Subscription {
    std::set<std::string> names = {};
    std::string regex = {};
    std::set<std::string> omitted = {};  // see OmittedTopics
    // Topics that existed but that the consumer did not subscribe to. If it requests their metadata
    // after a reset has deleted them, it is also a producer.
    std::set<std::string> unsubscribed = {};
  };
  struct OffsetUse {
    std::set<std::string> fetched = {};
    bool has_committed = false;
  };

  TopicFinder* const topics_;
  OmittedTopics omitted_topics_;
  std::map<Member, Subscription> members_;
  std::map<std::string, std::map<uint64_t, OffsetUse>> offset_uses_;  // by group and connection
};

}  // namespace eventlog::inline v1::kafka
