// A consumer's membership in its group. A consumer that subscribes to topics is a member of a
// group, which assigns partitions to it. The consumer applies assignment changes when it polls. If
// the group has several members, revoking a partition takes two polls: the first reports the
// revoked partitions to the application, and the second releases them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "client/fetcher.h"
#include "client/join.h"
#include "engine/engine.h"
#include "eventlog/errors.h"
#include "eventlog/options.h"
#include "group/memberships.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class GroupMember {
 public:
  // The arguments must outlive this object.
  GroupMember(Engine* engine, const ConsumerOptions* options)
      : engine_(engine), options_(*options) {}

  // Joins the group and subscribes. In a guest, this registers the consumer with the owner process.
  absl::Status Join();
  // Ignores the topics and partitions that are added from now on.
  void StopFollowing() { member_.reset(); }
  void Leave();
  // Leaks the membership, because the group's locks may never be released in a forked child.
  void Abandon();
  // Exchanges the memberships, after `other` has joined the group that this member has lost.
  void Swap(GroupMember* other);

  // Null if the consumer has neither a group nor a subscription.
  Membership* membership() const { return member_.get(); }
  ConsumerGroupMetadata Metadata() const;
  // Whether a rebalance or a new topic can change the consumer's partitions.
  bool follows() const { return member_ != nullptr && !options_.topics.empty(); }
  bool shares() const { return member_ != nullptr && options_.assignor != Assignor::kExclusive; }
  bool is_registered() const { return registration_ == nullptr || registration_->Check().ok(); }
  absl::Status CheckRegistration() const {
    return registration_ == nullptr ? absl::OkStatus() : registration_->Check();
  }
  bool has_lost_group() const { return ReasonOf(CheckRegistration()) == ErrorReason::kGroupActive; }

  // The partitions that the last poll has revoked, and that the next one releases.
  const std::vector<TopicPartition>& revoked() const { return revoked_; }
  // Whether Follow may return a change.
  bool has_change() const { return member_->has_updates() || !revoked_.empty(); }
  // Releases the revoked partitions, replaces them with those to release next, and returns the
  // newly assigned ones.
  std::vector<TakenPartition> Follow();
  // Reports the partitions that the consumer now reads.
  void SetPartitions(const Fetchers& fetchers);

  // In a guest: counts the partitions that an exclusive consumer subscribes to.
  void CountExpectedPartitions();
  // Whether a guest has seen a new partition that the owner process has not assigned yet.
  bool expects_more() const { return assigned_partitions_ < expected_partitions_; }
  // Fails with NotFound (kUnknownTopic) if a topic subscribed by name was deleted.
  absl::Status CheckNamed() const;
  // Like CheckNamed, unless the fetcher of that topic reports the deletion. In a group with several
  // members, each must get this error, even if it has no partition of that topic.
  absl::Status CheckUnassigned() const {
    return shares() || expects_more() ? CheckNamed() : absl::OkStatus();
  }
  // Whether the topic was deleted and the consumer had subscribed to it only through a pattern. The
  // deletion of such a topic is not an error.
  bool IsForgotten(const TopicState& topic) const;

 private:
  absl::Status Register();

  Engine* const engine_;
  const ConsumerOptions& options_;
  std::unique_ptr<Membership> member_;
  std::unique_ptr<ConsumerRegistration> registration_;  // set in a shared or replicated log
  std::vector<std::shared_ptr<TopicState>> named_;      // topics subscribed by name
  std::vector<TopicPartition> revoked_;
  int32_t last_generation_ = -1;  // of a closed exclusive consumer, which stays fenced
  std::size_t assigned_partitions_ = 0;
  std::size_t expected_partitions_ = 0;
  int64_t counted_topic_changes_ = 0;  // OpenTopics::changes() when that number was counted
};

}  // namespace eventlog::inline v1::internal
