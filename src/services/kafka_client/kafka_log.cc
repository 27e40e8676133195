#include "kafka_client/kafka_log.h"

#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "base/validation_errors.h"
#include "client/consumer_state.h"
#include "client/handle_access.h"
#include "client/producer_state.h"
#include "engine/topics/topic_state.h"
#include "eventlog/kafka_client.h"
#include "fmt/format.h"
#include "kafka_client/groups.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/kafka_consumer.h"
#include "kafka_client/kafka_producer.h"
#include "kafka_client/kafka_topic.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1 {

absl::StatusOr<Log> OpenKafka(const KafkaClientOptions& options, std::string_view name) {
  internal::ValidationErrors errors;
  errors.Require(!name.empty(), "name must not be empty");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("OpenKafka"));
  EVENTLOG_ASSIGN_OR_RETURN(auto session, kafka_client::Session::Open(options, name));
  return internal::HandleAccess::MakeOfCluster<Log>(
      std::make_unique<kafka_client::KafkaLog>(std::move(session)));
}

namespace kafka_client {

using internal::HandleAccess;
using internal::MakeError;

KafkaLog::~KafkaLog() { static_cast<void>(Close(absl::InfiniteDuration())); }

absl::StatusOr<Topic> KafkaLog::OpenTopic(std::string_view name, const TopicOptions& options,
                                          bool must_be_new) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(name));
  const std::string topic(name);
  EVENTLOG_ASSIGN_OR_RETURN(const RemoteTopic remote,
                            OpenRemoteTopic(session_->client(), topic, options, must_be_new));
  EVENTLOG_ASSIGN_OR_RETURN(Sender* const sender, session_->SenderFor(remote.max_message_bytes));
  return HandleAccess::Make<Topic>(std::make_shared<internal::TopicState>(
      topic, std::make_shared<KafkaTopic>(session_, sender, topic, remote)));
}

absl::Status KafkaLog::AlterTopic(std::string_view name, const TopicOptions& options,
                                  const AlterTopicOptions& how) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(name));
  return AlterRemoteTopic(session_->client(), std::string(name), options, how);
}

absl::Status KafkaLog::DeleteTopic(std::string_view name) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(name));
  return DeleteRemoteTopic(session_->client(), std::string(name));
}

absl::StatusOr<TopicDescription> KafkaLog::DescribeTopic(std::string_view name) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckTopicName(name));
  TopicDescription description;
  description.name = name;
  EVENTLOG_ASSIGN_OR_RETURN(const RemoteTopic remote,
                            DescribeRemoteTopic(session_->client(), description.name));
  description.options = internal::ToOptions(remote.config);
  for (int32_t i = 0; i < remote.config.partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(description.partitions.emplace_back().watermarks,
                              WatermarksOf(session_->client(), {description.name, i}));
  }
  return description;
}

absl::StatusOr<std::vector<std::string>> KafkaLog::ListTopics() {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(session_->client()));
  std::vector<std::string> names;
  for (const auto& [name, count] : counts) {
    if (internal::CheckNotReserved(name).ok()) names.push_back(name);
  }
  return names;
}

absl::StatusOr<Producer> KafkaLog::NewProducer(ProducerOptions options) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckProducerOptions(options));
  return HandleAccess::MakeOfCluster<Producer>(
      std::make_unique<KafkaProducer>(session_, std::move(options)));
}

absl::StatusOr<Consumer> KafkaLog::NewConsumer(ConsumerOptions options) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckConsumerOptions(options));
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, KafkaConsumer::Create(session_, std::move(options)));
  return HandleAccess::MakeOfCluster<Consumer>(std::move(consumer));
}

absl::StatusOr<ShareConsumer> KafkaLog::NewShareConsumer(ShareConsumerOptions /*options*/) {
  return absl::UnimplementedError("Log::NewShareConsumer: librdkafka does not support work queues");
}

absl::Status KafkaLog::CheckElements(const internal::WriteBatchState& batch) const {
  if (!batch.versions().empty()) {
    return internal::WithFailedIndex(
        absl::UnimplementedError("WriteBatch::ExpectVersion: Kafka does not index keys"),
        batch.versions()[0].element);
  }
  if (!batch.members().empty()) {
    return absl::UnimplementedError(
        "WriteBatch::ExpectMembership: Kafka checks a member only when it commits offsets");
  }
  if (!batch.accepts().empty()) {
    return internal::WithFailedIndex(
        absl::UnimplementedError("WriteBatch::Accept: librdkafka does not support work queues"),
        batch.accepts()[0].element);
  }
  for (const auto& entry : batch.records()) {
    const KafkaTopic* const topic = KafkaTopicOf(entry.topic, *session_);
    const absl::Status checked =
        topic == nullptr
            ? MakeError(ErrorReason::kWrongLog, "the topic does not belong to this log")
            : topic->Check(batch.View(entry));
    if (!checked.ok()) return internal::WithFailedIndex(checked, entry.element);
  }
  if (batch.commits().empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(session_->client()));
  for (const auto& entry : batch.commits()) {
    absl::Status checked = CheckRemoteCommit(entry.offset);
    const auto found = counts.find(entry.offset.topic);
    if (entry.group.group.empty()) {
      checked = MakeError(ErrorReason::kInvalidOption, "the group name must not be empty");
    } else if (checked.ok() && (found == counts.end() || entry.offset.partition >= found->second)) {
      checked = absl::UnimplementedError(
          fmt::format("WriteBatch::CommitOffsets: Kafka cannot store an offset for {}-{}, which "
                      "does not exist in the cluster",
                      entry.offset.topic, entry.offset.partition));
    }
    if (!checked.ok()) return internal::WithFailedIndex(checked, entry.element);
  }
  return absl::OkStatus();
}

absl::Status KafkaLog::Write(const WriteBatch& batch, std::vector<RecordMetadata>* metadata) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const auto& contents = HandleAccess::State(batch);
  if (contents == nullptr || contents->size() == 0) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckElements(*contents));
  return session_->writer()->Write(*contents, metadata);
}

absl::StatusOr<std::vector<std::string>> KafkaLog::ListGroups() {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return ListRemoteGroups(session_->client());
}

absl::StatusOr<std::vector<TopicPartitionOffset>> KafkaLog::CommittedOffsets(
    std::string_view group) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return RemoteCommittedOffsets(session_->group_client(), std::string(group));
}

absl::StatusOr<GroupDescription> KafkaLog::DescribeGroup(std::string_view group) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return DescribeRemoteGroup(session_->group_client(), std::string(group));
}

absl::Status KafkaLog::AlterOffsets(std::string_view group,
                                    absl::Span<const TopicPartitionOffset> offsets) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return AlterRemoteOffsets(session_->group_client(), std::string(group), offsets);
}

absl::Status KafkaLog::DeleteGroup(std::string_view group) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return DeleteRemoteGroup(session_->group_client(), std::string(group));
}

absl::Status KafkaLog::RunMaintenance(absl::Duration /*budget*/) {
  return SessionCall(session_.get()).status();  // a cluster runs its own maintenance
}

absl::Status KafkaLog::HoldRecords(const HoldOptions& /*options*/) {
  return absl::UnimplementedError(
      "Log::HoldRecords: Kafka cannot retain records until a group has read them");
}

absl::Status KafkaLog::Backup() {
  return absl::UnimplementedError(
      "Log::Backup: not supported on a Kafka cluster, which relies on replication");
}

std::string KafkaLog::cluster_id() { return session_->cluster_id(); }

absl::Status KafkaLog::Reopen() {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return session_->Reopen();
}

absl::Status KafkaLog::Close(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Log::Close"));
  return session_->Close(timeout);
}

}  // namespace kafka_client
}  // namespace eventlog::inline v1
