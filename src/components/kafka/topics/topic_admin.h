// Creates and deletes topics, and adds partitions.
#pragma once

#include "engine/engine.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. All functions may block on the disk.
class TopicAdmin {
 public:
  // `num_partitions`: of topics for which a client names no number.
  TopicAdmin(internal::Engine* engine, TopicFinder* topics, int32_t num_partitions)
      : engine_(engine), topics_(topics), num_partitions_(num_partitions) {}

  CreateTopicsResponse CreateTopics(const CreateTopicsRequest& request);
  DeleteTopicsResponse DeleteTopics(const DeleteTopicsRequest& request);
  CreatePartitionsResponse CreatePartitions(const CreatePartitionsRequest& request);

 private:
  // The answer but for the id, if the topic is made. Adds it to `good` unless the answer is an
  // error.
  CreateTopicsResponse::Topic CheckTopic(const CreateTopicsRequest::Topic& wanted,
                                         std::vector<internal::Engine::NewTopic>* good);
  DeleteTopicsResponse::Result DeleteTopic(const DeleteTopicsRequest::Topic& wanted);
  CreatePartitionsResponse::Result AddPartitions(const CreatePartitionsRequest::Topic& wanted,
                                                 bool validate_only);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const int32_t num_partitions_;
};

}  // namespace eventlog::inline v1::kafka
