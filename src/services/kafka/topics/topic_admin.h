// Creates and deletes topics, and adds partitions.
#pragma once

#include "engine/engine.h"
#include "engine/topics/topic_manager.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/test_hooks.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/broker_settings.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. All functions may block on disk I/O.
class TopicAdmin {
 public:
  TopicAdmin(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers,
             TestHooks* hooks, const BrokerSettings* settings)
      : engine_(engine), topics_(topics), brokers_(brokers), hooks_(hooks), settings_(settings) {}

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
  // Adds the replicas of the topic's partitions, and those of the new ones, to *options.
  absl::Status ExtendAssignment(const internal::TopicState& topic,
                                const std::vector<CreatePartitionsRequest::Assignment>& more,
                                TopicOptions* options) const;

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Brokers* const brokers_;
  TestHooks* const hooks_;
  const BrokerSettings* const settings_;
};

}  // namespace eventlog::inline v1::kafka
