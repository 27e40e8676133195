#include "test_broker/clients/former_topics.h"

#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::kafka {

bool FormerTopics::Excluded::Add(std::string_view name) {
  internal::MutexLock lock(&mutex);
  return names.emplace(name).second;
}

void FormerTopics::DeleteAll() {
  for (const std::string& name : engine_->topics().Names()) {
    const auto topic = engine_->topics().Find(name);
    if (!topic.ok()) continue;
    configs_[name] = (*topic)->config();
    names_[topics_->IdOf(**topic).bytes] = name;
    engine_->topic_manager()->DeleteTopic(name).IgnoreError();
  }
  topics_->KeepIds();
  excluded_ = std::make_shared<Excluded>();
  engine_->topic_manager()->SetDeletionListener(
      [excluded = excluded_](std::string_view name) { excluded->Add(name); });
}

void FormerTopics::Recreate(const std::string& name) {
  const auto former = configs_.find(name);
  if (former == configs_.end() || !excluded_->Add(name)) return;
  // This has no effect if the topic exists. After any other failure, the request reports that the
  // topic is unknown.
  engine_->topic_manager()->CreateTopics({{name, former->second}});
}

void FormerTopics::Prepare(ProduceRequest* request) {
  for (auto& topic : request->topics) {
    const auto former = names_.find(topic.topic_id.bytes);
    if (former != names_.end()) topic.name = former->second;
    Recreate(topic.name);
  }
}

}  // namespace eventlog::inline v1::kafka
