// Implements Topic on a Kafka cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/append/record_check.h"
#include "engine/cluster_handles.h"
#include "kafka_client/session.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1::kafka_client {

class KafkaTopic final : public internal::ClusterTopic {
 public:
  // `sender` is the session's sender for this topic.
  KafkaTopic(std::shared_ptr<Session> session, Sender* sender, std::string name,
             const RemoteTopic& remote);

  const Session* session() const { return session_.get(); }
  Sender* sender() const { return sender_; }
  const std::string& name() const { return name_; }
  int64_t max_message_bytes() const { return max_message_bytes_; }  // per batch
  // Validates a record. Fails with Unimplemented for a conditional append, and otherwise like
  // internal::CheckRecord.
  absl::Status Check(const ProducerRecord& record) const;
  absl::Status CheckPartition(int32_t partition) const;

  int32_t partitions() const override { return partitions_; }
  absl::StatusOr<RecordMetadata> Append(const ProducerRecord& record) override;
  absl::Status AppendAll(absl::Span<const ProducerRecord> records,
                         std::vector<RecordMetadata>* metadata) override;
  absl::StatusOr<Record> Latest(BytesView key) override;
  absl::Status History(BytesView key, int64_t from, ConsumerRecords* records) override;
  absl::StatusOr<Watermarks> GetWatermarks(int32_t partition) override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(const OffsetSpec& spec) override;
  absl::Status DeleteRecords(int32_t partition, int64_t offset) override;
  absl::Status Compact() override;

 private:
  const std::shared_ptr<Session> session_;
  Sender* const sender_;
  const std::string name_;
  const int64_t max_message_bytes_;
  const internal::KeyRules key_rules_;
  std::atomic<int32_t> partitions_;
};

// Returns the KafkaTopic of a handle, or null if the handle is empty or belongs to another log.
KafkaTopic* KafkaTopicOf(const std::shared_ptr<internal::TopicState>& topic,
                         const Session& session);

}  // namespace eventlog::inline v1::kafka_client
