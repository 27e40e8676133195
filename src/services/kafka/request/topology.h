// Decides which of a server's brokers run, and where partitions and coordinators are. This class
// describes a single broker. The test broker simulates a cluster instead.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "engine/topics/topic_state.h"
#include "eventlog/options.h"
#include "kafka/protocol/error_code.h"
#include "kafka/request/cluster.h"

namespace eventlog::inline v1::kafka {

// The replicas that a client has asked for.
struct ReplicaRequest {
  int32_t factor = -1;                                // -1: the default
  std::vector<std::vector<int32_t>> assignment = {};  // if not empty, the brokers by partition
};

// The stored config in which a Topology keeps a topic's ReplicaRequest. Clients do not see it.
inline constexpr std::string_view kReplicasConfig = "kafka.simulated.replicas";

// Thread-safe.
class Topology {
 public:
  static constexpr int32_t kFirst = 1;  // the lowest broker ID

  virtual ~Topology() = default;

  virtual int32_t size() const { return 1; }
  virtual bool IsRunning(int32_t /*broker*/) const { return true; }
  virtual int32_t Controller() const { return kFirst; }
  // `key` is a group ID or a transactional ID.
  virtual int32_t CoordinatorOf(const std::string& /*key*/) const { return kFirst; }
  virtual PartitionReplicas ReplicasOf(const internal::TopicState& /*topic*/,
                                       int32_t /*partition*/) {
    return {kFirst, {kFirst}, {kFirst}};
  }
  virtual int32_t FactorOf(const internal::TopicConfig& /*config*/) const { return 1; }
  // Adds the request to a topic's options. Fails with InvalidArgument if it cannot be met. A single
  // broker accepts and ignores every request.
  virtual absl::Status Request(const ReplicaRequest& /*request*/, TopicOptions* /*options*/) const {
    return absl::OkStatus();
  }
  // Makes the partition's first replica its leader.
  virtual ErrorCode ElectPreferred(const internal::TopicState& /*topic*/, int32_t /*partition*/) {
    return ErrorCode::kElectionNotNeeded;
  }
};

}  // namespace eventlog::inline v1::kafka
