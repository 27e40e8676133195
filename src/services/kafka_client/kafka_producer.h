// Implements Producer on a Kafka cluster.
#pragma once

#include <memory>
#include <utility>

#include "client/send_buffer.h"
#include "engine/cluster_handles.h"
#include "kafka_client/kafka_topic.h"
#include "kafka_client/session.h"

namespace eventlog::inline v1::kafka_client {

class KafkaProducer final : public internal::ClusterProducer {
 public:
  KafkaProducer(std::shared_ptr<Session> session, ProducerOptions options)
      : session_(std::move(session)), options_(std::move(options)) {}
  ~KafkaProducer() override;

  absl::Status Send(const Topic& topic, const ProducerRecord& record, SendCallback done) override;
  absl::Status Flush(absl::Duration timeout) override;
  absl::Status Close(absl::Duration timeout) override;

 private:
  absl::StatusOr<ProducerRecord> Route(const KafkaTopic& topic, const ProducerRecord& record) const;

  const std::shared_ptr<Session> session_;
  const ProducerOptions options_;
  const std::shared_ptr<internal::SendBuffer> buffer_ =
      std::make_shared<internal::SendBuffer>(options_);
};

}  // namespace eventlog::inline v1::kafka_client
