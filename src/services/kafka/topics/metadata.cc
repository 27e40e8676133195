#include "kafka/topics/metadata.h"

#include <algorithm>
#include <utility>

#include "engine/topics/topic_manager.h"

namespace eventlog::inline v1::kafka {
namespace {

// The authorized_operations bits with all topic or cluster operations set.
constexpr int32_t kAllOfTopic = 0b1101'1111'1000;
constexpr int32_t kAllOfCluster = 0b1'1111'1010'0000;

MetadataResponse::Partition DescribePartition(int32_t index, int32_t known_epoch,
                                              const Cluster& cluster, PartitionReplicas replicas) {
  const bool has_leader = replicas.leader != kNoBroker;
  MetadataResponse::Partition partition;
  partition.index = index;
  partition.error_code = has_leader ? ErrorCode::kNone : ErrorCode::kLeaderNotAvailable;
  partition.leader_id = replicas.leader;
  // A follower can know the leader before it has applied its epoch.
  partition.leader_epoch = has_leader ? std::max(known_epoch, cluster.epoch) : known_epoch;
  partition.replica_nodes = std::move(replicas.all);
  partition.isr_nodes = std::move(replicas.in_sync);
  partition.offline_replicas = std::move(replicas.offline);
  return partition;
}

}  // namespace

Metadata::Metadata(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers,
                   const BrokerSettings* settings)
    : engine_(engine),
      topics_(topics),
      brokers_(brokers),
      settings_(settings),
      id_(engine->log_id().ToBase64()) {}

MetadataResponse Metadata::Describe(const MetadataRequest& request, int16_t version,
                                    const net::Peer& peer) {
  MetadataResponse response;
  const Cluster cluster = brokers_->Describe(peer);
  for (const Broker& broker : cluster.brokers) response.brokers.push_back({broker});
  if (!IdOf(cluster).empty()) response.cluster_id = IdOf(cluster);
  response.controller_id = cluster.controller;
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = kAllOfCluster;
  }
  const bool all = !request.topics.has_value() || (version == 0 && request.topics->empty());
  if (all) {
    for (std::string& name : topics_->Names()) {
      response.topics.push_back(DescribeTopic(cluster, {{}, std::move(name)}, /*create=*/false));
    }
  } else {
    for (const auto& topic : *request.topics) {
      response.topics.push_back(DescribeTopic(cluster, topic, request.allow_auto_topic_creation));
    }
  }
  if (!request.include_topic_authorized_operations) return response;
  for (auto& topic : response.topics) topic.topic_authorized_operations = kAllOfTopic;
  return response;
}

MetadataResponse::Topic Metadata::DescribeTopic(const Cluster& cluster,
                                                const MetadataRequest::Topic& wanted, bool create) {
  MetadataResponse::Topic topic;
  topic.name = wanted.name;
  topic.topic_id = wanted.topic_id;
  const std::string name = wanted.name.value_or("");
  TopicFinder::Found found = name.empty() ? topics_->ById(wanted.topic_id) : topics_->ByName(name);
  if (found.error_code == ErrorCode::kUnknownTopicOrPartition && create &&
      settings_->IsOn("auto.create.topics.enable")) {
    auto created = engine_->topic_manager()->OpenTopic(name, settings_->topic_defaults());
    found.error_code = CodeOf(created.status());
    if (found.error_code == ErrorCode::kNotLeaderOrFollower ||
        found.error_code == ErrorCode::kRequestTimedOut) {
      found.error_code = ErrorCode::kLeaderNotAvailable;
    }
    if (created.ok()) found.topic = *std::move(created);
  }
  topic.error_code = found.error_code;
  if (found.topic == nullptr && !cluster.is_current)
    topic.error_code = ErrorCode::kLeaderNotAvailable;
  if (found.topic == nullptr) return topic;
  topic.name = *found.topic->name();
  topic.topic_id = topics_->IdOf(*found.topic);
  topic.is_internal = TopicFinder::IsInternal(*found.topic);
  for (int32_t i = 0; i < std::ssize(found.topic->partitions()); ++i) {
    topic.partitions.push_back(DescribePartition(i, found.topic->partition(i)->leader_epoch(),
                                                 cluster,
                                                 brokers_->ReplicasOf(cluster, *found.topic, i)));
  }
  return topic;
}

// A client that already knows the cluster sends the cluster id when it connects (KIP-1242), so that
// it can detect that another cluster now uses this address.
ErrorCode Metadata::Check(const ApiVersionsRequest& request, const net::Peer& peer) const {
  const bool names_broker = request.node_id >= 0;
  if (request.cluster_id.has_value() != names_broker) return ErrorCode::kInvalidRequest;
  if (!names_broker) return ErrorCode::kNone;
  const Cluster cluster = brokers_->Describe(peer);
  const bool is_here = request.cluster_id == IdOf(cluster) && request.node_id == cluster.self;
  return is_here ? ErrorCode::kNone : ErrorCode::kRebootstrapRequired;
}

DescribeClusterResponse Metadata::Describe(const DescribeClusterRequest& request,
                                           const net::Peer& peer) const {
  constexpr int8_t kBrokers = 1;
  constexpr int8_t kControllers = 2;
  DescribeClusterResponse response;
  if (request.endpoint_type != kBrokers) {
    const bool is_known = request.endpoint_type == kControllers;
    response.error_code =
        is_known ? ErrorCode::kMismatchedEndpointType : ErrorCode::kUnsupportedEndpointType;
    response.error_message = "unsupported endpoint type: this endpoint is a broker";
    return response;
  }
  const Cluster cluster = brokers_->Describe(peer);
  response.cluster_id = IdOf(cluster);
  response.controller_id = cluster.controller;
  for (const Broker& broker : cluster.brokers) response.brokers.push_back({broker});
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = kAllOfCluster;
  }
  return response;
}

DescribeTopicPartitionsResponse Metadata::DescribePartitions(
    const DescribeTopicPartitionsRequest& request) {
  DescribeTopicPartitionsResponse response;
  const Cluster cluster = brokers_->Describe({});
  std::vector<std::string> names;
  for (const auto& topic : request.topics) names.push_back(topic.name);
  if (names.empty()) names = topics_->Names();
  std::sort(names.begin(), names.end());
  std::size_t left =
      static_cast<std::size_t>(std::clamp(request.response_partition_limit, 1, kMaxPartitions));
  for (const std::string& name : names) {
    const bool begins_here = request.cursor.has_value() && request.cursor->topic_name == name;
    if (request.cursor.has_value() && name < request.cursor->topic_name) continue;
    if (left == 0) {
      response.next_cursor = {name, 0};
      break;
    }
    MetadataResponse::Topic known = DescribeTopic(cluster, {{}, name}, /*create=*/false);
    DescribeTopicPartitionsResponse::Topic& topic = response.topics.emplace_back();
    topic.error_code = known.error_code;
    topic.name = name;
    topic.topic_id = known.topic_id;
    topic.is_internal = known.is_internal;
    topic.topic_authorized_operations = kAllOfTopic;
    const auto first =
        static_cast<std::size_t>(begins_here ? std::max(request.cursor->partition_index, 0) : 0);
    for (std::size_t i = first; i < known.partitions.size() && left > 0; ++i, --left) {
      DescribeTopicPartitionsResponse::Partition& partition = topic.partitions.emplace_back();
      partition.index = known.partitions[i].index;
      partition.error_code = known.partitions[i].error_code;
      partition.leader_id = known.partitions[i].leader_id;
      partition.leader_epoch = known.partitions[i].leader_epoch;
      partition.replica_nodes = known.partitions[i].replica_nodes;
      partition.isr_nodes = known.partitions[i].isr_nodes;
      partition.offline_replicas = known.partitions[i].offline_replicas;
      // the Java client requires empty lists, not null
      partition.eligible_leader_replicas.emplace();
      partition.last_known_elr.emplace();
    }
    const std::size_t next = first + topic.partitions.size();
    if (next < known.partitions.size()) {
      response.next_cursor = {name, static_cast<int32_t>(next)};
      break;
    }
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
