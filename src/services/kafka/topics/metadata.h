// Describes the cluster and its topics.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/engine.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/broker_settings.h"
#include "net/frame_server.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. Functions that create topics block on disk I/O.
class Metadata {
 public:
  Metadata(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers,
           const BrokerSettings* settings);

  MetadataResponse Describe(const MetadataRequest& request, int16_t version, const net::Peer& peer);
  // Checks the cluster id and node id in the request. Returns kRebootstrapRequired if they identify
  // another cluster or broker, and kInvalidRequest if the request has only one of the two.
  ErrorCode Check(const ApiVersionsRequest& request, const net::Peer& peer) const;
  DescribeClusterResponse Describe(const DescribeClusterRequest& request,
                                   const net::Peer& peer) const;
  DescribeTopicPartitionsResponse DescribePartitions(const DescribeTopicPartitionsRequest& request);

 private:
  // Maximum partitions in one DescribeTopicPartitions response, as in Kafka.
  static constexpr int32_t kMaxPartitions = 2000;

  const std::string& IdOf(const Cluster& cluster) const {
    return cluster.is_replicated ? cluster.id : id_;
  }
  MetadataResponse::Topic DescribeTopic(const Cluster& cluster,
                                        const MetadataRequest::Topic& wanted, bool create);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Brokers* const brokers_;
  const BrokerSettings* const settings_;
  const std::string id_;
};

}  // namespace eventlog::inline v1::kafka
