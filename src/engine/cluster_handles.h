// Interfaces that let the public handles (Log, Topic, Producer and Consumer) use a Kafka cluster or
// a remote log instead of a directory. A handle has either an Engine or one of these objects. They
// are implemented in src/services/kafka_client and src/services/remote, so the core library does
// not depend on a network client.
//
// Methods fail like the public methods of the same names. A feature that a cluster lacks fails with
// Unimplemented, and the message names the feature.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

class RemoteLogHandle;
class RemoteTopicHandle;

// Implements a Topic. Thread-safe.
class ClusterTopic {
 public:
  virtual ~ClusterTopic() = default;
  virtual RemoteTopicHandle* AsRemote() { return nullptr; }
  // Whether a call has found the topic deleted.
  virtual bool is_deleted() const { return false; }
  virtual int32_t partitions() const = 0;
  virtual absl::StatusOr<RecordMetadata> Append(const ProducerRecord& record) = 0;
  virtual absl::Status AppendAll(absl::Span<const ProducerRecord> records,
                                 std::vector<RecordMetadata>* metadata) = 0;
  virtual absl::StatusOr<Record> Latest(BytesView key) = 0;
  virtual absl::Status History(BytesView key, int64_t from, ConsumerRecords* records) = 0;
  virtual absl::StatusOr<Watermarks> GetWatermarks(int32_t partition) = 0;
  virtual absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(const OffsetSpec& spec) = 0;
  virtual absl::Status DeleteRecords(int32_t partition, int64_t offset) = 0;
  virtual absl::Status Compact() = 0;
};

// Implements a Producer. Thread-safe. The destructor closes it.
class ClusterProducer {
 public:
  virtual ~ClusterProducer() = default;
  virtual absl::Status Send(const Topic& topic, const ProducerRecord& record,
                            SendCallback done) = 0;
  virtual absl::Status Flush(absl::Duration timeout) = 0;
  virtual absl::Status Close(absl::Duration timeout) = 0;
};

// Implements a Consumer. Not thread-safe, except for Wakeup. The destructor closes it.
class ClusterConsumer {
 public:
  virtual ~ClusterConsumer() = default;
  virtual absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) = 0;
  virtual void Wakeup() = 0;
  virtual absl::StatusOr<int> ReadyFd() = 0;
  virtual absl::Status CommitPositions() = 0;
  virtual absl::Status Commit(absl::Span<const TopicPartitionOffset> offsets) = 0;
  virtual absl::StatusOr<std::vector<TopicPartitionOffset>> Committed() = 0;
  virtual ConsumerGroupMetadata GroupMetadata() = 0;
  virtual absl::Status CheckMembership() { return absl::OkStatus(); }
  virtual absl::Status Rejoin() { return absl::OkStatus(); }
  virtual absl::Status SeekAll(const OffsetSpec& to) = 0;
  virtual absl::Status Seek(const TopicPartition& partition, const OffsetSpec& to) = 0;
  virtual absl::Status SeekTo(absl::Span<const TopicPartitionOffset> offsets) = 0;
  virtual absl::StatusOr<int64_t> Position(const TopicPartition& partition) = 0;
  virtual absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(const OffsetSpec& spec) = 0;
  virtual absl::StatusOr<int64_t> Lag() = 0;
  virtual absl::Status Assign(std::vector<TopicPartition> partitions) = 0;
  virtual std::vector<TopicPartition> Assignment() = 0;
  virtual absl::Status SetPaused(absl::Span<const TopicPartition> partitions, bool paused) = 0;
  virtual absl::Status Close() = 0;
};

// Implements a Log. Thread-safe. The destructor closes it.
class ClusterLog {
 public:
  virtual ~ClusterLog() = default;
  virtual RemoteLogHandle* AsRemote() { return nullptr; }
  virtual absl::StatusOr<Topic> OpenTopic(std::string_view name, const TopicOptions& options,
                                          bool must_be_new) = 0;
  virtual absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                                  const AlterTopicOptions& how) = 0;
  virtual absl::Status DeleteTopic(std::string_view name) = 0;
  virtual absl::StatusOr<TopicDescription> DescribeTopic(std::string_view name) = 0;
  virtual absl::StatusOr<std::vector<std::string>> ListTopics() = 0;
  virtual absl::StatusOr<Producer> NewProducer(ProducerOptions options) = 0;
  virtual absl::StatusOr<Consumer> NewConsumer(ConsumerOptions options) = 0;
  virtual absl::StatusOr<ShareConsumer> NewShareConsumer(ShareConsumerOptions options) = 0;
  virtual absl::Status Write(const WriteBatch& batch, std::vector<RecordMetadata>* metadata) = 0;
  virtual absl::StatusOr<std::vector<std::string>> ListGroups() = 0;
  virtual absl::StatusOr<std::vector<TopicPartitionOffset>> CommittedOffsets(
      std::string_view group) = 0;
  virtual absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) = 0;
  virtual absl::Status AlterOffsets(std::string_view group,
                                    absl::Span<const TopicPartitionOffset> offsets) = 0;
  virtual absl::Status DeleteGroup(std::string_view group) = 0;
  virtual absl::Status HoldRecords(const HoldOptions& options) = 0;
  virtual absl::Status RunMaintenance(absl::Duration budget) = 0;
  virtual absl::Status CheckWritable() { return absl::OkStatus(); }
  virtual absl::Status Backup() = 0;
  virtual std::string cluster_id() = 0;
  virtual absl::Status Reopen() = 0;
  virtual absl::Status Close(absl::Duration timeout) = 0;
};

}  // namespace eventlog::inline v1::internal
