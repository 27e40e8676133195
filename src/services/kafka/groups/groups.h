// The group coordinator for Kafka clients. The log stores the offsets, and the members of all but
// share groups.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "kafka/groups/classic_group.h"
#include "kafka/groups/consumer_groups.h"
#include "kafka/groups/member_store.h"
#include "kafka/groups/share_members.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/configs.h"
#include "kafka/transactions/transaction_coordinator.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Call all functions on the loop thread, unless they are marked as thread-safe.
class Groups {
 public:
  Groups(internal::Engine* engine, TopicFinder* topics, const Configs* configs, const Acls* acls,
         TransactionCoordinator* transactions, net::Loop* loop)
      : engine_(engine),
        topics_(topics),
        settings_(&configs->settings()),
        max_metadata_bytes_(settings_->Number("offset.metadata.max.bytes")),
        transactions_(transactions),
        loop_(loop),
        store_(engine, loop, [this](const std::string& group) { return NotesOf(group); }),
        consumer_groups_(engine, topics, configs, acls, &store_),
        share_members_(engine, topics, configs) {}
  // Removes all Kafka clients from their groups in the log.
  ~Groups() { Clear(); }
  Groups(const Groups&) = delete;
  Groups& operator=(const Groups&) = delete;

  // Adds the stored members. Call it before the first request, while holding a Call.
  void Restore();
  void Join(Exchange exchange, const JoinGroupRequest& request);
  void Sync(Exchange exchange, const SyncGroupRequest& request);
  HeartbeatResponse Heartbeat(const HeartbeatRequest& request);
  void Leave(Exchange exchange, const LeaveGroupRequest& request);
  ErrorCode Remove(const std::string& group, const LeaveGroupRequest::Member& member);
  void ConsumerGroupHeartbeat(Exchange exchange, const ConsumerGroupHeartbeatRequest& request);
  DescribeGroupsResponse Describe(const DescribeGroupsRequest& request, int16_t version)
      EVENTLOG_LOCKS(mutex_);
  ConsumerGroupDescribeResponse DescribeNew(const ConsumerGroupDescribeRequest& request)
      EVENTLOG_LOCKS(mutex_);
  void ShareGroupHeartbeat(Exchange exchange, const ShareGroupHeartbeatRequest& request);
  ShareGroupDescribeResponse DescribeShared(const ShareGroupDescribeRequest& request);
  ListGroupsResponse List(const ListGroupsRequest& request);
  // Returns kNone if the sender may commit, or fetch offsets.
  ErrorCode CheckCommit(const OffsetCommitRequest& request);
  ErrorCode CheckCommit(const TxnOffsetCommitRequest& request);
  ErrorCode CheckFetch(const OffsetFetchRequest::Group& request) const {
    return consumer_groups_.CheckFetch(request);
  }
  // Returns the topics that classic-protocol members subscribe to. nullopt if there are no such
  // members, or their subscriptions cannot be decoded.
  std::optional<std::set<std::string>> SubscriptionsOf(const std::string& group) const;
  // Whether the group is in memory, as it is for a while after its last member has left.
  bool Knows(const std::string& group) const {
    return groups_.contains(group) || consumer_groups_.Knows(group);
  }
  // Removes an empty group from memory, so that Delete can delete its offsets. Returns an error
  // code if the group has members.
  ErrorCode Forget(const std::string& group, bool* was_known);

  // The following functions are thread-safe and may block on disk I/O.
  OffsetCommitResponse Commit(const OffsetCommitRequest& request, ErrorCode checked);
  TxnOffsetCommitResponse Commit(const TxnOffsetCommitRequest& request, int16_t version,
                                 ErrorCode checked);
  OffsetFetchResponse FetchOffsets(const OffsetFetchRequest& request, int16_t version);
  ErrorCode Delete(const std::string& group);
  // `subscriptions` is the result of SubscriptionsOf for the group.
  OffsetDeleteResponse DeleteOffsets(const OffsetDeleteRequest& request,
                                     const std::optional<std::set<std::string>>& subscriptions)
      EVENTLOG_LOCKS(mutex_);

  // Restarts a member's session timeout after a test has advanced the clock.
  void Renew(const std::string& group, const std::string& member_id);
  // Removes all groups from memory. Pending requests are abandoned without a response.
  void Clear();
  // Removes members whose sessions have expired. The event loop calls this periodically.
  void Tick();

 private:
  // Whether the group has offsets, or had some before OffsetDelete removed them all. Thread-safe.
  bool HasOffsets(const std::string& group) const EVENTLOG_LOCKS(mutex_);
  // Commits the valid offsets by calling `store`, and returns a result for each partition.
  OffsetCommitResponse Commit(const OffsetCommitRequest& request, ErrorCode checked,
                              absl::FunctionRef<ErrorCode(const internal::OffsetCommits&)> store);
  OffsetFetchResponse::Group OffsetsOf(const OffsetFetchRequest::Group& request,
                                       bool require_stable);
  // Calls `change` with the group. If the group has become empty, unregisters it from the offset
  // store, and may remove it from memory.
  void Change(const std::string& name, const std::function<void(ClassicGroup*)>& change);
  MemberNotes NotesOf(const std::string& name) const;
  // Reports the group's members to the engine. Call it whenever they may have changed.
  void PublishMembers(const std::string& name);
  absl::Duration now() const { return engine_->clock()->Monotonic(); }
  void ScheduleTick();

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const BrokerSettings* const settings_;
  const int64_t max_metadata_bytes_;
  TransactionCoordinator* const transactions_;
  net::Loop* const loop_;
  MemberStore store_;
  ConsumerGroups consumer_groups_;
  ShareMembers share_members_;
  std::map<std::string, ClassicGroup, std::less<>> groups_;  // classic-protocol groups
  std::unique_ptr<net::Loop::Planned> timer_;
  int64_t last_member_ = 0;
  mutable internal::Mutex mutex_;
  // Groups that still exist although OffsetDelete has removed all their offsets.
  std::set<std::string> emptied_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
