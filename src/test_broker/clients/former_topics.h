// The topics that resets of a test broker have deleted. A running producer has cached their names,
// ids and partition counts, and does not always recover if a request for such a topic fails: an
// idempotent producer may get its batches out of order, and librdkafka retries AddPartitionsToTxn
// forever. These topics are therefore recreated when a producer uses them.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "catalog/topic_config.h"
#include "engine/engine.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, within a Call. Does nothing before the first DeleteAll.
class FormerTopics {
 public:
  FormerTopics(internal::Engine* engine, TopicFinder* topics) : engine_(engine), topics_(topics) {}

  // Deletes all topics, and remembers them. Topics with their names will have their ids.
  void DeleteAll();
  // Recreates a former topic with its last definition, unless the current test has deleted it.
  void Recreate(const std::string& name);
  // Adds the name to each topic that the request identifies by a former id, and calls Recreate.
  void Prepare(ProduceRequest* request);

 private:
  // The topics that were deleted or recreated since the last reset. Any thread may delete a topic.
  struct Excluded {
    bool Add(std::string_view name);  // returns false if it is already excluded

    internal::Mutex mutex;
    std::set<std::string> names ABSL_GUARDED_BY(mutex);
  };

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  std::map<std::string, internal::TopicConfig> configs_;
  std::map<std::array<char, 16>, std::string> names_;  // by topic id
  std::shared_ptr<Excluded> excluded_;  // shared with the engine, which outlives this
};

}  // namespace eventlog::inline v1::kafka
