// Appends to topics and reads them without Kafka's protocol: over HTTP, and in tests.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "eventlog/consumer.h"
#include "eventlog/topic.h"

namespace eventlog::inline v1::kafka {

// A topic to append to. If there is none it is created, with so many partitions, as for a client
// that wants to produce. Returns the errors of Log::OpenTopic. Blocks on the disk.
absl::StatusOr<Topic> OpenToAppend(const std::shared_ptr<internal::Engine>& engine,
                                   const std::string& name, int32_t num_partitions);

// Reads a topic by partition and offset, up to its present end. What open and aborted transactions
// have written is left out. Not thread-safe.
class CommittedRecords {
 public:
  // Where to read. An offset that a partition does not have means the nearest one.
  struct Range {
    std::optional<int32_t> partition = {};  // nullopt: all
    int64_t offset = 0;                     // the first, in each of them
  };

  // InvalidArgument (kInvalidTopicName); PermissionDenied (kReservedTopic); NotFound
  // (kUnknownTopic, kUnknownPartition); FailedPrecondition (kClosed).
  static absl::StatusOr<CommittedRecords> Open(const std::shared_ptr<internal::Engine>& engine,
                                               const std::string& topic, const Range& range);

  // Replaces the contents of `records` with the next ones. None: that was all. Returns the errors
  // of Consumer::Poll, and blocks like it for disk reads.
  absl::Status Next(ConsumerRecords* records);

 private:
  CommittedRecords() = default;
  // Goes on with partition_.
  absl::Status Begin();

  Consumer consumer_;
  std::string topic_;
  int32_t partition_ = 0;
  int32_t last_ = 0;  // of the partitions to read
  int64_t offset_ = 0;
};

// Calls `visit` with each of those records, until it returns false. Errors as CommittedRecords.
absl::Status VisitCommitted(const std::shared_ptr<internal::Engine>& engine,
                            const std::string& topic,
                            absl::FunctionRef<bool(const RecordView&)> visit);

// NotFound (kUnknownTopic); FailedPrecondition (kClosed).
absl::StatusOr<int32_t> CountPartitions(internal::Engine* engine, const std::string& topic);

// The topics of users, sorted. FailedPrecondition (kClosed).
absl::StatusOr<std::vector<std::string>> TopicNames(internal::Engine* engine);

}  // namespace eventlog::inline v1::kafka
