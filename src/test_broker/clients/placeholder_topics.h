// The topics that a reset has recreated only because a running consumer subscribes to them. Without
// them, librdkafka would report an error to the application, and might not look for the topic again
// for five minutes. A test still sees such a topic as its own to define: creating it replaces the
// placeholder, as long as that has no records.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "catalog/topic_config.h"
#include "engine/engine.h"
#include "engine/topics/topic_state.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class PlaceholderTopics {
 public:
  PlaceholderTopics(internal::Engine* engine, TopicFinder* finder)
      : engine_(engine), finder_(finder) {}

  // Creates those of the topics that do not exist. They become the only placeholders.
  void Create(const std::map<std::string, internal::TopicConfig>& topics);
  // Returns whether the topic is a placeholder without records.
  bool Contains(const std::string& name) const;
  // Deletes the topic if Contains is true. Call it before creating a topic, which inherits its id.
  void Remove(const std::string& name);

 private:
  internal::Engine* const engine_;
  TopicFinder* const finder_;
  mutable internal::Mutex mutex_;
  std::map<std::string, std::weak_ptr<internal::TopicState>> topics_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
