// A snapshot of a test broker's topics, committed offsets and schemas, which a reset restores.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/topic_config.h"
#include "engine/engine.h"
#include "eventlog/record.h"
#include "test_broker/registry/schema_registry.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. Requires a memory log.
class Baseline {
 public:
  // Copies the committed records, without transaction markers and the gaps that compaction or
  // deletion has left. Committed offsets are adjusted so that they refer to the same records.
  static absl::StatusOr<Baseline> Save(const std::shared_ptr<internal::Engine>& engine,
                                       const SchemaRegistry& schemas);
  // Restores the snapshot to a log that has no topics and groups.
  absl::Status Restore(const std::shared_ptr<internal::Engine>& engine,
                       SchemaRegistry* schemas) const;

 private:
  struct SavedTopic {
    internal::TopicConfig config = {};
    std::vector<Record> records = {};  // sorted by partition and offset
  };

  std::map<std::string, SavedTopic> topics_;
  std::map<std::string, std::vector<TopicPartitionOffset>> offsets_;  // by group
  SchemaRegistry::Snapshot schemas_;
};

}  // namespace eventlog::inline v1::kafka
