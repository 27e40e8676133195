#include "kafka/request/topic_finder.h"

#include <utility>

#include "catalog/topic_config.h"
#include "engine/topics/open_topics.h"
#include "format/catalog_file.h"
#include "group/share_groups.h"
#include "kafka/request/state_topic.h"

namespace eventlog::inline v1::kafka {

std::vector<std::string> TopicFinder::Names() const {
  std::vector<std::string> names = engine_->topics().Names();
  for (const std::string_view own :
       {internal::kConsumerOffsetsTopic, internal::kShareStateTopic, kTransactionStateTopic}) {
    if (engine_->topics().Find(own).ok()) names.emplace_back(own);
  }
  return names;
}

ErrorCode TopicFinder::Found::Check(int32_t partition) const {
  if (topic == nullptr) return error_code;
  return partition >= 0 && std::cmp_less(partition, topic->partitions().size())
             ? ErrorCode::kNone
             : ErrorCode::kUnknownTopicOrPartition;
}

TopicFinder::Found TopicFinder::ByName(std::string_view name) const {
  if (name == kUsersTopic) return {nullptr, ErrorCode::kUnknownTopicOrPartition};
  auto topic = engine_->topics().Find(name);
  if (!internal::CheckTopicName(name).ok()) return {nullptr, ErrorCode::kInvalidTopic};
  if (!topic.ok()) return {nullptr, CodeOf(topic.status())};
  return {*std::move(topic), ErrorCode::kNone};
}

bool TopicFinder::IsInternal(const internal::TopicState& topic) {
  return internal::IsReservedTopic(*topic.name());
}

TopicFinder::Found TopicFinder::ToChange(Found found) {
  if (found.topic == nullptr || !IsInternal(*found.topic)) return found;
  return {nullptr, ErrorCode::kInvalidTopic};
}

TopicFinder::Found TopicFinder::ById(const Uuid& id) {
  const std::string key(id.view());
  internal::MutexLock lock(&mutex_);
  const auto known = by_id_.find(key);
  auto topic = known == by_id_.end() ? nullptr : known->second.lock();
  if (topic == nullptr || !topic->CheckNotDeleted().ok()) {
    by_id_.clear();
    for (const std::string& name : Names()) {
      const auto listed = engine_->topics().Find(name);
      if (listed.ok()) by_id_[std::string(IdOf(**listed).view())] = *listed;
    }
    const auto found = by_id_.find(key);
    topic = found == by_id_.end() ? nullptr : found->second.lock();
  }
  if (topic == nullptr) return {nullptr, ErrorCode::kUnknownTopicId};
  return {std::move(topic), ErrorCode::kNone};
}

Uuid TopicFinder::IdOf(const internal::TopicState& topic) const {
  const Uuid& stored_id = topic.partitions().front()->name().identity.topic;
  if (!keeps_ids_) return stored_id;
  internal::MutexLock lock(&ids_mutex_);
  ShownId& shown = ids_.try_emplace(*topic.name(), ShownId{stored_id, stored_id}).first->second;
  if (shown.stored_id == stored_id) return shown.id;
  if (!topic.CheckNotDeleted().ok()) return stored_id;
  shown = {shown.is_inherited_next ? shown.id : stored_id, stored_id};
  return shown.id;
}

void TopicFinder::KeepId(const std::string& name) {
  internal::MutexLock lock(&ids_mutex_);
  const auto shown = ids_.find(name);
  if (shown != ids_.end()) shown->second.is_inherited_next = true;
}

void TopicFinder::KeepIds() {
  internal::MutexLock lock(&ids_mutex_);
  for (auto& [name, shown] : ids_) shown.is_inherited_next = true;
}

}  // namespace eventlog::inline v1::kafka
