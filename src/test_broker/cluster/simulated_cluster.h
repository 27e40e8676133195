// The replicas, leaders and coordinators of test brokers that share one log. Leaders are elected as
// in Kafka, among the in-sync replicas. A replica that returns has caught up immediately.
//
// Initially, broker 1 leads partition 0 of each topic, broker 2 leads partition 1, and so on, and
// broker 1 coordinates all groups and transactions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "engine/topics/open_topics.h"
#include "eventlog/record.h"
#include "kafka/request/topology.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class SimulatedCluster final : public Topology {
 public:
  // `default_factor` is from 1 to `size`.
  SimulatedCluster(int32_t size, int32_t default_factor)
      : size_(size), default_factor_(default_factor) {}

  int32_t size() const override { return size_; }
  bool IsRunning(int32_t broker) const override;
  int32_t Controller() const override;
  int32_t CoordinatorOf(const std::string& key) const override;
  PartitionReplicas ReplicasOf(const internal::TopicState& topic, int32_t partition) override;
  int32_t FactorOf(const internal::TopicConfig& config) const override;
  absl::Status Request(const ReplicaRequest& request, TopicOptions* options) const override;
  ErrorCode ElectPreferred(const internal::TopicState& topic, int32_t partition) override;

  // These fail with InvalidArgument if there is no such broker, or a move's target is stopped. The
  // topic of a move need not exist yet.
  absl::Status SetRunning(int32_t broker, bool runs, const internal::OpenTopics& topics);
  absl::Status MoveLeader(const TopicPartition& partition, int32_t to);
  absl::Status MoveCoordinator(const std::string& key, int32_t to);
  // Restores the initial leaders and coordinators. All brokers must be running.
  void Reset();

 private:
  absl::Status CheckExists(int32_t broker) const;
  absl::Status CheckRuns(int32_t broker) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  ReplicaRequest RequestOf(const internal::TopicConfig& config) const;
  // A partition is placed at its first use, and at the latest before a broker stops or starts.
  PartitionReplicas& Placed(const internal::TopicState& topic, int32_t partition)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<int32_t> ChooseReplicas(int32_t partition, int32_t factor) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Adapts the partition to the brokers that are running.
  void Elect(PartitionReplicas* replicas) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MoveOffStopped(int32_t* broker) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int32_t size_;
  const int32_t default_factor_;
  mutable internal::Mutex mutex_;
  std::set<int32_t> stopped_ ABSL_GUARDED_BY(mutex_);
  std::map<int32_t, std::vector<PartitionReplicas>> topics_ ABSL_GUARDED_BY(mutex_);  // by ID
  std::map<TopicPartition, int32_t> moves_ ABSL_GUARDED_BY(mutex_);  // that Placed has to apply
  int32_t controller_ ABSL_GUARDED_BY(mutex_) = kFirst;              // also the default coordinator
  std::map<std::string, int32_t> coordinators_ ABSL_GUARDED_BY(mutex_);  // that were moved
};

}  // namespace eventlog::inline v1::kafka
