#include "kafka_client/kafka_topic.h"

#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "kafka_client/produce.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::MakeError;

}  // namespace

KafkaTopic* KafkaTopicOf(const std::shared_ptr<internal::TopicState>& topic,
                         const Session& session) {
  auto* const found = static_cast<KafkaTopic*>(internal::ClusterOf(topic));
  return found != nullptr && found->session() == &session ? found : nullptr;
}

KafkaTopic::KafkaTopic(std::shared_ptr<Session> session, Sender* sender, std::string name,
                       const RemoteTopic& remote)
    : session_(std::move(session)),
      sender_(sender),
      name_(std::move(name)),
      max_message_bytes_(remote.max_message_bytes),
      key_rules_(remote.config.cleanup_policy == CleanupPolicy::kDelete ? 0 : internal::kNeedsKey),
      partitions_(remote.config.partitions) {}

absl::Status KafkaTopic::Check(const ProducerRecord& record) const {
  if (internal::HasExpectation(record)) {
    return absl::UnimplementedError(
        "expected_version, expected_offset: Kafka does not support conditional appends");
  }
  if (record.timestamp.has_value() && absl::ToUnixMillis(*record.timestamp) == 0) {
    return absl::UnimplementedError(
        "cannot send a record with timestamp 0 (1970-01-01): librdkafka would replace it with the "
        "current time");
  }
  return internal::CheckRecord(record,
                               {partitions_, max_message_bytes_ - kBatchHeaderBytes, key_rules_});
}

absl::StatusOr<RecordMetadata> KafkaTopic::Append(const ProducerRecord& record) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Topic::Append"));
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(Check(record));
  SentRecords sent(1);
  EVENTLOG_RETURN_IF_ERROR(sender_->Send(name_, record, sent.CallbackFor(0)));
  return std::move(sent.Await()[0]);
}

absl::Status KafkaTopic::AppendAll(absl::Span<const ProducerRecord> records,
                                   std::vector<RecordMetadata>* metadata) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Topic::AppendAll"));
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (absl::Status rejected = Check(records[i]); !rejected.ok()) {
      return internal::WithFailedIndex(rejected, i);
    }
  }
  SentRecords sent(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    const absl::Status started = sender_->Send(name_, records[i], sent.CallbackFor(i));
    if (!started.ok()) sent.Fail(i, started);
  }
  const auto results = sent.Await();
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i].ok()) {
      if (metadata != nullptr) metadata->clear();
      return internal::WithFailedIndex(results[i].status(), i);
    }
    if (metadata != nullptr) metadata->push_back(*results[i]);
  }
  return absl::OkStatus();
}

absl::StatusOr<Record> KafkaTopic::Latest(BytesView /*key*/) {
  return absl::UnimplementedError("Topic::Latest: Kafka does not index keys");
}

absl::Status KafkaTopic::History(BytesView /*key*/, int64_t /*from*/,
                                 ConsumerRecords* /*records*/) {
  return absl::UnimplementedError("Topic::History: Kafka does not index keys");
}

absl::Status KafkaTopic::Compact() {
  return absl::UnimplementedError("Topic::Compact: Kafka does not support compaction on demand");
}

absl::Status KafkaTopic::CheckPartition(int32_t partition) const {
  if (partition >= 0 && partition < partitions_) return absl::OkStatus();
  return MakeError(ErrorReason::kUnknownPartition,
                   fmt::format("topic {} has no partition {}", name_, partition));
}

absl::StatusOr<Watermarks> KafkaTopic::GetWatermarks(int32_t partition) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(CheckPartition(partition));
  return WatermarksOf(session_->client(), {name_, partition});
}

absl::StatusOr<std::vector<TopicPartitionOffset>> KafkaTopic::ListOffsets(const OffsetSpec& spec) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  std::vector<TopicPartitionOffset> offsets;
  for (int32_t partition = 0; partition < partitions_; ++partition) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset,
                              Resolve(session_->client(), {name_, partition}, spec));
    offsets.push_back({name_, partition, offset});
  }
  return offsets;
}

absl::Status KafkaTopic::DeleteRecords(int32_t partition, int64_t offset) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(CheckPartition(partition));
  return DeleteRemoteRecords(session_->client(), {name_, partition}, offset);
}

}  // namespace eventlog::inline v1::kafka_client
