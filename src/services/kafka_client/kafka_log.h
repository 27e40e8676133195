// Implements Log on a Kafka cluster.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/append/write_batch_state.h"
#include "engine/cluster_handles.h"
#include "kafka_client/session.h"

namespace eventlog::inline v1::kafka_client {

class KafkaLog final : public internal::ClusterLog {
 public:
  explicit KafkaLog(std::shared_ptr<Session> session) : session_(std::move(session)) {}
  ~KafkaLog() override;

  absl::StatusOr<Topic> OpenTopic(std::string_view name, const TopicOptions& options,
                                  bool must_be_new) override;
  absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                          const AlterTopicOptions& how) override;
  absl::Status DeleteTopic(std::string_view name) override;
  absl::StatusOr<TopicDescription> DescribeTopic(std::string_view name) override;
  absl::StatusOr<std::vector<std::string>> ListTopics() override;
  absl::StatusOr<Producer> NewProducer(ProducerOptions options) override;
  absl::StatusOr<Consumer> NewConsumer(ConsumerOptions options) override;
  absl::StatusOr<ShareConsumer> NewShareConsumer(ShareConsumerOptions options) override;
  absl::Status Write(const WriteBatch& batch, std::vector<RecordMetadata>* metadata) override;
  absl::StatusOr<std::vector<std::string>> ListGroups() override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> CommittedOffsets(
      std::string_view group) override;
  absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) override;
  absl::Status AlterOffsets(std::string_view group,
                            absl::Span<const TopicPartitionOffset> offsets) override;
  absl::Status DeleteGroup(std::string_view group) override;
  absl::Status RunMaintenance(absl::Duration budget) override;
  absl::Status HoldRecords(const HoldOptions& options) override;
  absl::Status Backup() override;
  std::string cluster_id() override;
  absl::Status Reopen() override;
  absl::Status Close(absl::Duration timeout) override;

 private:
  // Validates all elements of a Write before any of them is sent.
  absl::Status CheckElements(const internal::WriteBatchState& batch) const;

  const std::shared_ptr<Session> session_;
};

}  // namespace eventlog::inline v1::kafka_client
