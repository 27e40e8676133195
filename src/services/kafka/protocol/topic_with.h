// A topic with per-partition data. Most messages contain lists of these.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

template <typename Partition>
struct TopicWith {
  std::string name = {};
  std::vector<Partition> partitions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, partitions); }
};

// Like TopicWith, but the topic id replaces the name from version `kIdFrom` on.
template <typename Partition, int16_t kIdFrom>
struct TopicOrIdWith {
  std::string name = {};
  Uuid topic_id = {};
  std::vector<Partition> partitions = {};
  void Fields(FieldVisitor& fields) {
    if (fields.UpTo(kIdFrom - 1)) KAFKA_FIELDS(name);
    if (fields.Since(kIdFrom)) KAFKA_FIELDS(topic_id);
    KAFKA_FIELDS(partitions);
  }
};

}  // namespace eventlog::inline v1::kafka
