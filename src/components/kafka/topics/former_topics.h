// The topics that resets of a test broker have deleted. A running producer has cached their names,
// ids and partition counts, and does not always recover if a request for such a topic fails: an
// idempotent producer may get its batches out of order, and librdkafka retries AddPartitionsToTxn
// forever. These topics are therefore recreated when a producer uses them.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>

#include "catalog/topic_config.h"
#include "engine/engine.h"
#include "kafka/protocol/data_messages.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, within a Call. Does nothing until Remember has been called.
class FormerTopics {
 public:
  explicit FormerTopics(internal::Engine* engine) : engine_(engine) {}

  // Remembers the existing topics. Call it before a reset deletes them.
  void Remember();
  // Excludes the existing topics from Recreate until the next reset, so that a test can delete
  // them.
  void ExcludeExisting();
  // Recreates a former topic with its last definition, at most once after each reset.
  void Recreate(const std::string& name);
  // Adds the name to each topic that the request identifies by a former id, and calls Recreate.
  void Prepare(ProduceRequest* request);

 private:
  internal::Engine* const engine_;
  std::map<std::string, internal::TopicConfig> configs_;
  std::map<std::array<char, 16>, std::string> names_;  // by topic id
  std::set<std::string> excluded_;                     // have existed since the last reset
};

}  // namespace eventlog::inline v1::kafka
