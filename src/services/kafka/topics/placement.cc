#include "kafka/topics/placement.h"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <vector>

#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::kafka {

std::string Placement::directory() const {
  return engine_->options().memory ? "memory" : engine_->options().directory;
}

bool Placement::Exists(const std::string& topic, int32_t partition) const {
  return topics_->ByName(topic).Check(partition) == ErrorCode::kNone;
}

DescribeLogDirsResponse Placement::DescribeLogDirs(const DescribeLogDirsRequest& request,
                                                   const net::Peer& peer) const {
  DescribeLogDirsResponse response;
  const Cluster cluster = brokers_->Describe(peer);
  DescribeLogDirsResponse::Result& directory = response.results.emplace_back();
  directory.log_dir = this->directory();
  const auto add = [&](const std::string& name, const std::vector<int32_t>* wanted) {
    const TopicFinder::Found found = topics_->ByName(name);
    if (found.topic == nullptr) return;
    auto& topic = directory.topics.emplace_back();
    topic.name = name;
    for (const auto& partition : found.topic->partitions()) {
      const int32_t number = partition->name().identity.partition;
      const bool is_wanted =
          wanted == nullptr || std::find(wanted->begin(), wanted->end(), number) != wanted->end();
      const std::vector<int32_t> hosts = brokers_->ReplicasOf(cluster, *found.topic, number).all;
      const bool is_here = std::ranges::find(hosts, cluster.self) != hosts.end();
      if (is_wanted && is_here) topic.partitions.push_back({number, partition->bytes()});
    }
    if (topic.partitions.empty()) directory.topics.pop_back();
  };
  if (request.topics.has_value()) {
    for (const auto& topic : *request.topics) add(topic.name, &topic.partitions);
  } else {
    for (const std::string& name : engine_->topics().Names()) add(name, nullptr);
  }
  return response;
}

AlterReplicaLogDirsResponse Placement::AlterLogDirs(
    const AlterReplicaLogDirsRequest& request) const {
  AlterReplicaLogDirsResponse response;
  for (const auto& wanted : request.dirs) {
    const ErrorCode code =
        wanted.path == directory() ? ErrorCode::kNone : ErrorCode::kLogDirNotFound;
    for (const auto& topic : wanted.topics) {
      auto& result = response.results.emplace_back();
      result.name = topic.name;
      for (const int32_t partition : topic.partitions) {
        const bool exists = Exists(topic.name, partition);
        result.partitions.push_back(
            {partition, exists ? code : ErrorCode::kUnknownTopicOrPartition});
      }
    }
  }
  return response;
}

ErrorCode Placement::Elect(const std::string& topic, int32_t partition, bool prefers_first) const {
  const TopicFinder::Found found = topics_->ByName(topic);
  if (found.Check(partition) != ErrorCode::kNone) return ErrorCode::kUnknownTopicOrPartition;
  if (prefers_first) return brokers_->topology()->ElectPreferred(*found.topic, partition);
  const bool has_leader =
      brokers_->topology()->ReplicasOf(*found.topic, partition).leader != kNoBroker;
  return has_leader ? ErrorCode::kElectionNotNeeded : ErrorCode::kEligibleLeadersNotAvailable;
}

ElectLeadersResponse Placement::ElectLeaders(const ElectLeadersRequest& request) const {
  constexpr int8_t kPreferred = 0;
  const bool is_for_all = !request.topic_partitions.has_value();
  auto wanted = request.topic_partitions.value_or(std::vector<TopicWith<int32_t>>());
  for (const std::string& name : is_for_all ? topics_->Names() : std::vector<std::string>()) {
    const auto topic = topics_->ByName(name).topic;
    auto& partitions = wanted.emplace_back(TopicWith<int32_t>{name}).partitions;
    partitions.resize(topic == nullptr ? 0 : topic->partitions().size());
    std::iota(partitions.begin(), partitions.end(), 0);
  }
  ElectLeadersResponse response;
  for (const auto& topic : wanted) {
    auto& results = response.replica_election_results.emplace_back();
    results.name = topic.name;
    for (const int32_t partition : topic.partitions) {
      const ErrorCode code = Elect(topic.name, partition, request.election_type == kPreferred);
      if (is_for_all && code == ErrorCode::kElectionNotNeeded) continue;
      results.partitions.push_back({partition, code, {}});
    }
    if (is_for_all && results.partitions.empty()) response.replica_election_results.pop_back();
  }
  return response;
}

AlterPartitionReassignmentsResponse Placement::Reassign(
    const AlterPartitionReassignmentsRequest& request) const {
  AlterPartitionReassignmentsResponse response;
  const Cluster cluster = brokers_->Describe({});
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->ByName(topic.name);
    auto& results = response.responses.emplace_back();
    results.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& result = results.partitions.emplace_back();
      result.index = partition.index;
      if (found.Check(partition.index) != ErrorCode::kNone) {
        result.error_code = ErrorCode::kUnknownTopicOrPartition;
      } else if (!partition.replicas.has_value()) {
        result.error_code = ErrorCode::kNoReassignmentInProgress;
      } else if (!std::ranges::is_permutation(
                     *partition.replicas,
                     brokers_->ReplicasOf(cluster, *found.topic, partition.index).all)) {
        result.error_code = ErrorCode::kInvalidReplicaAssignment;
        result.error_message =
            cluster.is_replicated
                ? "cannot reassign the partition: every replica stores all partitions"
                : "cannot reassign the partition: this server does not move replicas";
      }
    }
  }
  return response;
}

ListPartitionReassignmentsResponse Placement::ListReassignments(
    const ListPartitionReassignmentsRequest& /*request*/) const {
  return {};  // no reassignment is ever in progress
}

DescribeQuorumResponse Placement::DescribeQuorum(const DescribeQuorumRequest& request) const {
  constexpr std::string_view kMetadataTopic = "__cluster_metadata";
  DescribeQuorumResponse response;
  const int32_t controller = brokers_->Describe({}).controller;
  for (const auto& topic : request.topics) {
    auto& described = response.topics.emplace_back();
    described.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& result = described.partitions.emplace_back();
      result.index = partition.index;
      if (topic.name != kMetadataTopic || partition.index != 0) {
        result.error_code = ErrorCode::kUnknownTopicOrPartition;
        continue;
      }
      result.leader_id = controller;
      result.leader_epoch = 1;
      result.current_voters.emplace_back().replica_id = controller;
    }
  }
  response.nodes.emplace_back().node_id = controller;
  return response;
}

}  // namespace eventlog::inline v1::kafka
