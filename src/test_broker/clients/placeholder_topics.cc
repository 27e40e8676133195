#include "test_broker/clients/placeholder_topics.h"

#include <vector>

#include "engine/call.h"
#include "engine/topics/topic_manager.h"

namespace eventlog::inline v1::kafka {

void PlaceholderTopics::Create(const std::map<std::string, internal::TopicConfig>& topics) {
  const internal::Call call(engine_);
  if (!call.status().ok()) return;
  const std::vector<internal::TopicManager::NewTopic> wanted(topics.begin(), topics.end());
  const auto created = engine_->topic_manager()->CreateTopics(wanted);
  internal::MutexLock lock(&mutex_);
  topics_.clear();
  for (const auto& topic : created) {
    if (topic.ok()) topics_[*(*topic)->name()] = *topic;
  }
}

bool PlaceholderTopics::Contains(const std::string& name) const {
  const internal::Call call(engine_);
  if (!call.status().ok()) return false;
  std::shared_ptr<internal::TopicState> topic;
  {
    internal::MutexLock lock(&mutex_);
    if (const auto found = topics_.find(name); found != topics_.end()) topic = found->second.lock();
  }
  if (topic == nullptr || !topic->CheckNotDeleted().ok()) return false;
  for (const auto& partition : topic->partitions()) {
    if (partition->high_watermark() > 0) return false;
  }
  return true;
}

void PlaceholderTopics::Remove(const std::string& name) {
  const internal::Call call(engine_);
  // If the deletion fails, the caller's creation reports that the topic exists.
  if (call.status().ok() && Contains(name)) {
    finder_->KeepId(name);
    engine_->topic_manager()->DeleteTopic(name).IgnoreError();
  }
}

}  // namespace eventlog::inline v1::kafka
