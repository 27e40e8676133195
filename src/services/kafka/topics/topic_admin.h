// Creates and deletes topics, and adds partitions.
#pragma once

#include "engine/engine.h"
#include "engine/topics/topic_manager.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/test_hooks.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. All functions may block on disk I/O.
class TopicAdmin {
 public:
  // `num_partitions` is the default partition count for new topics.
  TopicAdmin(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers,
             TestHooks* hooks, int32_t num_partitions)
      : engine_(engine),
        topics_(topics),
        brokers_(brokers),
        hooks_(hooks),
        num_partitions_(num_partitions) {}

  CreateTopicsResponse CreateTopics(const CreateTopicsRequest& request);
  DeleteTopicsResponse DeleteTopics(const DeleteTopicsRequest& request);
  CreatePartitionsResponse CreatePartitions(const CreatePartitionsRequest& request);

 private:
  // Validates one topic of a CreateTopics request, and returns its response entry, which has no
  // topic id yet. Adds a valid topic to `good`.
  CreateTopicsResponse::Topic CheckTopic(const CreateTopicsRequest::Topic& wanted,
                                         std::vector<internal::TopicManager::NewTopic>* good);
  DeleteTopicsResponse::Result DeleteTopic(const DeleteTopicsRequest::Topic& wanted);
  CreatePartitionsResponse::Result AddPartitions(const CreatePartitionsRequest::Topic& wanted,
                                                 bool validate_only);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Brokers* const brokers_;
  TestHooks* const hooks_;
  const int32_t num_partitions_;
};

}  // namespace eventlog::inline v1::kafka
