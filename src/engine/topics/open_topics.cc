#include "engine/topics/open_topics.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::Status UnknownTopic(std::string_view name) {
  return MakeError(ErrorReason::kUnknownTopic, fmt::format("there is no topic {}", name));
}

void OpenTopics::ReadOnUse(std::function<void(const TopicState&)> read) {
  constexpr int kOwnReferences = 2;  // in topics_ and in its copy
  read_ = std::move(read);
  for (const auto& [name, topic] : all()) {
    topic->SetRead(false);
    if (topic.use_count() > kOwnReferences) Use(topic.get());
  }
}

void OpenTopics::Use(TopicState* topic) const {
  if (read_ == nullptr || topic->is_read()) return;
  read_(*topic);
  topic->SetRead(true);
}

std::shared_ptr<TopicState> OpenTopics::Peek(std::string_view name) const {
  MutexLock lock(&mutex_);
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : found->second;
}

absl::StatusOr<std::shared_ptr<TopicState>> OpenTopics::Find(std::string_view name) const {
  std::shared_ptr<TopicState> topic = Peek(name);
  if (topic == nullptr) return UnknownTopic(name);
  Use(topic.get());
  return topic;
}

absl::StatusOr<std::shared_ptr<TopicState>> OpenTopics::Find(std::string_view name,
                                                             int32_t id) const {
  auto found = Find(name);
  if (id == 0 || (found.ok() && (*found)->id() == id)) return found;
  return MakeError(ErrorReason::kUnknownTopic, fmt::format("topic {} is deleted", name));
}

std::shared_ptr<TopicState> OpenTopics::ById(int32_t id) const {
  std::shared_ptr<TopicState> topic;
  {
    MutexLock lock(&mutex_);
    const auto found = std::find_if(topics_.begin(), topics_.end(),
                                    [id](const auto& each) { return each.second->id() == id; });
    if (found == topics_.end()) return nullptr;
    topic = found->second;
  }
  Use(topic.get());
  return topic;
}

absl::Status OpenTopics::CheckContains(const TopicState* topic) const {
  if (topic == nullptr || topic->engine() == nullptr || &topic->engine()->topics() != this) {
    return MakeError(ErrorReason::kWrongLog, "the topic does not belong to this log");
  }
  return topic->CheckNotDeleted();
}

OpenTopics::Topics OpenTopics::all() const {
  MutexLock lock(&mutex_);
  return topics_;
}

std::vector<std::string> OpenTopics::Names() const {
  std::vector<std::string> names;
  MutexLock lock(&mutex_);
  for (const auto& [name, topic] : topics_) {
    if (!IsReservedTopic(name)) names.push_back(name);
  }
  return names;
}

std::vector<std::shared_ptr<Partition>> OpenTopics::Partitions() const {
  std::map<int32_t, std::shared_ptr<TopicState>> by_id;
  {
    MutexLock lock(&mutex_);
    for (const auto& [name, topic] : topics_) by_id[topic->id()] = topic;
  }
  std::vector<std::shared_ptr<Partition>> all;
  for (const auto& [id, topic] : by_id) {
    for (const auto& partition : topic->partitions()) all.push_back(partition);
  }
  return all;
}

int64_t OpenTopics::partition_count() const {
  MutexLock lock(&mutex_);
  return partition_count_;
}

std::vector<std::shared_ptr<TopicState>> OpenTopics::Matching(
    const Subscription& subscription) const {
  std::vector<std::shared_ptr<TopicState>> matching;
  MutexLock lock(&mutex_);
  for (const auto& [name, topic] : topics_) {
    if (subscription.MatchesPattern(name)) matching.push_back(topic);
  }
  return matching;
}

absl::StatusOr<std::vector<std::shared_ptr<TopicState>>> OpenTopics::Subscribe(
    Membership* member, const Subscription& subscription) const {
  std::vector<std::shared_ptr<TopicState>> named;
  std::vector<TopicSize> existing;
  // Hold the lock until the group has the subscription. The group is notified only of later topic
  // changes, so it would miss a change between the lookup and Subscribe.
  MutexLock lock(&mutex_);
  for (const std::string& name : subscription.names()) {
    const auto found = topics_.find(name);
    if (found == topics_.end()) return UnknownTopic(name);
    named.push_back(found->second);
    existing.push_back(found->second->size());
  }
  if (subscription.has_patterns()) {
    for (const auto& [name, topic] : topics_) {
      if (subscription.MatchesPattern(name)) existing.push_back(topic->size());
    }
  }
  member->Subscribe(subscription, existing);
  return named;
}

bool OpenTopics::Publish(const std::shared_ptr<TopicState>& topic,
                         absl::FunctionRef<bool()> prepare) {
  MutexLock lock(&mutex_);
  const auto before = std::ssize(topic->partitions());
  if (!prepare()) return false;
  partition_count_ += std::ssize(topic->partitions()) - before;
  topics_[*topic->name()] = topic;
  changes_.fetch_add(1);
  memberships_->SetTopic(topic->size());
  return true;
}

void OpenTopics::Remove(const TopicState& topic) {
  MutexLock lock(&mutex_);
  if (const auto found = topics_.find(*topic.name()); found != topics_.end()) {
    partition_count_ -= std::ssize(found->second->partitions());
    topics_.erase(found);
  }
  memberships_->RemoveTopic(*topic.name());
  changes_.fetch_add(1);
}

void OpenTopics::Replace(Topics topics) {
  MutexLock lock(&mutex_);
  for (const auto& [name, topic] : topics) memberships_->SetTopic(topic->size());
  for (const auto& [name, topic] : topics_) {
    if (!topics.contains(name)) memberships_->RemoveTopic(name);
  }
  topics_ = std::move(topics);
  partition_count_ = 0;
  for (const auto& [name, topic] : topics_) partition_count_ += std::ssize(topic->partitions());
  changes_.fetch_add(1);
}

void OpenTopics::Clear() {
  MutexLock lock(&mutex_);
  topics_.clear();
  partition_count_ = 0;
}

}  // namespace eventlog::inline v1::internal
