// Appends to and reads topics without the Kafka protocol, for HTTP handlers and tests.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "catalog/topic_config.h"
#include "engine/append/record_check.h"
#include "engine/engine.h"
#include "eventlog/consumer.h"
#include "eventlog/topic.h"

namespace eventlog::inline v1::kafka {

// Opens a topic for appending. A missing topic is auto-created with `defaults`, as for a
// Kafka producer. Returns the errors of Log::OpenTopic. Blocks on disk I/O.
absl::StatusOr<Topic> OpenToAppend(const std::shared_ptr<internal::Engine>& engine,
                                   const std::string& name, const TopicOptions& defaults);

struct ClientRecord {
  ProducerRecord record = {};
  // Bypasses max.message.bytes and the topic's rules for keys. A topic can hold records that break
  // them, because a producer compressed the records or the configs have changed since.
  bool force = false;
};

// Decides which records a topic accepts. As for a Kafka producer, the size limit is the topic's
// max.message.bytes instead of LogOptions::max_record_bytes. Any finite timestamp is accepted.
class ClientRules {
 public:
  explicit ClientRules(const internal::TopicConfig& config);

  // Returns the errors of internal::CheckRecord.
  absl::Status Check(const ClientRecord& client_record) const;

 private:
  internal::RecordLimits limits_;
};

// Appends the records as if a Kafka producer had sent them, and auto-creates the topic. An explicit
// timestamp is kept, even with LogAppendTime. If ClientRules rejects a record, nothing is appended,
// and the error has a FailedIndex. Requires a memory log, because the size of the write is not
// limited.
absl::StatusOr<std::vector<RecordMetadata>> AppendAllAsClient(
    const std::shared_ptr<internal::Engine>& engine, const std::string& topic,
    const TopicOptions& defaults, absl::Span<const ClientRecord> records);

// Like AppendAllAsClient, for one record.
absl::StatusOr<RecordMetadata> AppendAsClient(const std::shared_ptr<internal::Engine>& engine,
                                              const std::string& topic,
                                              const TopicOptions& defaults,
                                              const ProducerRecord& record, bool force = false);

// Reads a topic in partition and offset order, up to its current end. Skips the records of open and
// aborted transactions. Not thread-safe.
class CommittedRecords {
 public:
  // The records to read. An out-of-range offset is clamped to the nearest valid one.
  struct Range {
    std::optional<int32_t> partition = {};  // nullopt: all partitions
    int64_t offset = 0;                     // first offset in each partition
  };

  // Starts reading the topic. Fails with InvalidArgument (kInvalidTopicName), PermissionDenied
  // (kReservedTopic), NotFound (kUnknownTopic, kUnknownPartition) or FailedPrecondition (kClosed).
  static absl::StatusOr<CommittedRecords> Open(const std::shared_ptr<internal::Engine>& engine,
                                               const std::string& topic, const Range& range);

  CommittedRecords(CommittedRecords&&) = default;
  CommittedRecords& operator=(CommittedRecords&&) = default;
  ~CommittedRecords();

  // Replaces the contents of `records` with the next records; empty at the end. Like
  // Consumer::Poll, blocks for disk reads and returns the same errors.
  absl::Status Next(ConsumerRecords* records);

 private:
  CommittedRecords() = default;
  // Starts reading partition_.
  absl::Status Begin();

  Consumer consumer_;
  std::string topic_;
  int32_t partition_ = 0;
  int32_t last_ = 0;  // last partition to read
  int64_t offset_ = 0;
};

// Calls `visit` with each committed record until it returns false. Errors as for CommittedRecords.
absl::Status VisitCommitted(const std::shared_ptr<internal::Engine>& engine,
                            const std::string& topic,
                            absl::FunctionRef<bool(const RecordView&)> visit);

// Returns the topic's partition count. Fails with NotFound (kUnknownTopic) or FailedPrecondition
// (kClosed).
absl::StatusOr<int32_t> CountPartitions(internal::Engine* engine, const std::string& topic);

// Returns the topic's config. Errors as for CountPartitions.
absl::StatusOr<internal::TopicConfig> FindTopicConfig(internal::Engine* engine,
                                                      const std::string& topic);

// Returns the sorted names of all non-internal topics. Fails with FailedPrecondition (kClosed).
absl::StatusOr<std::vector<std::string>> TopicNames(internal::Engine* engine);

}  // namespace eventlog::inline v1::kafka
