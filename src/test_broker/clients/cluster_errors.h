// The errors that Kafka's brokers would return for a request, given the state of the test cluster.
#pragma once

#include <vector>

#include "kafka/request/brokers.h"
#include "test_broker/clients/request_parts.h"

namespace eventlog::inline v1::kafka {

// Adds an error for each part that has none yet, and that another broker leads or coordinates, or
// that has too few in-sync replicas for a Produce.
void AddClusterErrors(const Exchange& exchange, const std::vector<TopicPartition>& parts,
                      const Brokers& brokers, TopicFinder* topics, PartErrors* errors);

}  // namespace eventlog::inline v1::kafka
