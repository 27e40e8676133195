// The states of a group that a test can wait for.
//
// Both conditions check only the topics that these consumers read:
// - A member, with its current subscription. With group.protocol=consumer, this includes new topics
//   that match its regular expression.
// - A member that has yet to rejoin after a reset.
// - A member that has left, unsubscribed or crashed since the last reset. For the assignment, it
//   counts only until the coordinator removes it.
// - For the commits only, a consumer that assigns itself partitions. It counts from its first
//   commit on, for each topic whose offsets it has requested.
//
// A subscribed topic that a client omits because it is missing counts too (omitted_topics.h).
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "kafka/groups/groups.h"
#include "test_broker/clients/live_members.h"
#include "test_broker/control/group_status.h"
#include "test_broker/control/waits.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. Requires a memory log.
class GroupConditions {
 public:
  // The objects behind the pointers must outlive the conditions.
  GroupConditions(std::shared_ptr<internal::Engine> engine, Groups* groups,
                  const LiveMembers* live_members)
      : engine_(std::move(engine)), groups_(groups), live_members_(live_members) {}

  // The group has at least `members` members, they are assigned all partitions of their topics, and
  // their starting offsets are determined. The group therefore reads every record appended later.
  WaitCondition Assigned(const std::string& group, int32_t members) const;
  // The group has committed every record of the topics that it reads.
  WaitCondition Committed(const std::string& group) const;

  // Returns the topics of the group's members, including those that have yet to rejoin.
  std::set<std::string> RunningTopicsOf(const std::string& group) const;
  absl::StatusOr<bool> HasCommitted(const std::string& group,
                                    const std::set<std::string>& topics) const;

 private:
  // These return why the condition is not met, or an empty string if it is.
  std::string WhyNotAssigned(const std::string& group, int32_t members) const;
  absl::StatusOr<std::string> WhyNotCommitted(const std::string& group) const;
  absl::StatusOr<std::string> WhyBehind(const std::string& group,
                                        const std::set<std::string>& topics) const;

  bool HasStartOffset(const std::string& group, const GroupStatus& status,
                      const GroupStatus::Member& member, const TopicPartition& partition) const;
  // Returns the number of members of all groups that read the partition with this client identity.
  int32_t CountAssigned(const ClientIdentity& client, const TopicPartition& partition) const;
  // Returns whether the group has committed, or acknowledged, all records of the partition.
  absl::StatusOr<bool> HasFinished(const std::string& group, bool is_share_group,
                                   const internal::TopicState& topic, int32_t partition) const;

  std::shared_ptr<internal::Engine> engine_;
  Groups* groups_;
  const LiveMembers* live_members_;
};

}  // namespace eventlog::inline v1::kafka
