#include "test_broker/clients/cluster_errors.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string>

#include "catalog/topic_config.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/request/request_json.h"

namespace eventlog::inline v1::kafka {
namespace {

// Collects the names in a field, which is a string, a list of strings or a list of group objects.
void AddCoordinatorKeys(const nlohmann::ordered_json& field, std::vector<std::string>* names) {
  if (field.is_string()) names->push_back(field.get<std::string>());
  if (field.is_object()) AddCoordinatorKeys(field.at("group_id"), names);
  if (!field.is_array()) return;
  for (const auto& element : field) AddCoordinatorKeys(element, names);
}

// Returns the group ids or transactional ids whose coordinator must handle the request.
std::vector<std::string> CoordinatorKeysOf(const Exchange& exchange) {
  const std::optional<nlohmann::ordered_json> request = ToJson(exchange);
  std::vector<std::string> keys;
  if (!request.has_value()) return keys;
  const auto add = [&](std::initializer_list<const char*> fields) {
    for (const char* const field : fields) {
      if (request->contains(field)) AddCoordinatorKeys(request->at(field), &keys);
    }
  };
  if (exchange.api().key != api::kAddOffsetsToTxn.key) add({"group_id", "groups", "group_ids"});
  if (keys.empty()) add({"transactional_id", "transactional_ids"});
  return keys;
}

bool WaitsForReplicas(const Exchange& exchange) {
  ProduceRequest request;
  return exchange.api().key == api::kProduce.key && exchange.Decode(&request) && request.acks == -1;
}

}  // namespace

void AddClusterErrors(const Exchange& exchange, const std::vector<TopicPartition>& parts,
                      const Brokers& brokers, TopicFinder* topics, PartErrors* errors) {
  Topology* const topology = brokers.topology();
  if (topology->size() == 1) return;
  const int32_t reached = brokers.ReachedBy(exchange.peer());
  if (!IsForLeader(exchange.api().key)) {
    const auto is_here = [&](const auto& key) { return topology->CoordinatorOf(key) == reached; };
    if (std::ranges::all_of(CoordinatorKeysOf(exchange), is_here)) return;
    for (const TopicPartition& part : parts) errors->emplace(part, ErrorCode::kNotCoordinator);
    return;
  }
  const bool waits_for_replicas = WaitsForReplicas(exchange);
  for (const TopicPartition& part : parts) {
    const TopicFinder::Found found = topics->ByName(part.topic);
    if (found.Check(part.partition) != ErrorCode::kNone) continue;  // any broker reports that
    const PartitionReplicas replicas = topology->ReplicasOf(*found.topic, part.partition);
    // As in Kafka 4, the minimum is at most the replication factor.
    const auto minimum = std::min<int64_t>(internal::MinInSyncReplicas(found.topic->config()),
                                           std::ssize(replicas.all));
    if (replicas.leader != reached) {
      errors->emplace(part, ErrorCode::kNotLeaderOrFollower);
    } else if (waits_for_replicas && std::ssize(replicas.in_sync) < minimum) {
      errors->emplace(part, ErrorCode::kNotEnoughReplicas);
    }
  }
}

}  // namespace eventlog::inline v1::kafka
