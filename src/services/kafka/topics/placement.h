// Describes partition placement, elects preferred leaders, and rejects reassignments. A broker
// stores all its partitions in one directory.
#pragma once

#include <string>

#include "engine/engine.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/placement_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class Placement {
 public:
  Placement(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers)
      : engine_(engine), topics_(topics), brokers_(brokers) {}

  DescribeLogDirsResponse DescribeLogDirs(const DescribeLogDirsRequest& request,
                                          const net::Peer& peer) const;
  AlterReplicaLogDirsResponse AlterLogDirs(const AlterReplicaLogDirsRequest& request) const;
  ElectLeadersResponse ElectLeaders(const ElectLeadersRequest& request) const;
  AlterPartitionReassignmentsResponse Reassign(
      const AlterPartitionReassignmentsRequest& request) const;
  ListPartitionReassignmentsResponse ListReassignments(
      const ListPartitionReassignmentsRequest& request) const;
  // Describes the KRaft metadata quorum. The log stores its own metadata, so the controller is
  // reported as the only voter.
  DescribeQuorumResponse DescribeQuorum(const DescribeQuorumRequest& request) const;

 private:
  std::string directory() const;
  bool Exists(const std::string& topic, int32_t partition) const;
  ErrorCode Elect(const std::string& topic, int32_t partition, bool prefers_first) const;

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Brokers* const brokers_;
};

}  // namespace eventlog::inline v1::kafka
