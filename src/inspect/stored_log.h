// Reads a log's topics, records and groups from its files while another process may have it open.
// Takes no lock and writes nothing. It sees every record that was acknowledged before the call;
// log_tail.h and sealed_partition.h explain why.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/record.h"
#include "format/catalog_file.h"
#include "group/holds.h"
#include "group/share_groups.h"
#include "inspect/log_tail.h"
#include "inspect/stored_partition.h"

namespace eventlog::inline v1::inspect {

// Not thread-safe: only one thread at a time may use the log and its partitions.
class StoredLog {
 public:
  // Opens the log for reading. Returns the errors of LogMetadata::Open.
  static absl::StatusOr<StoredLog> Read(FileSystem* file_system, const std::string& directory);
  // Like Read, for a report on many partitions. It reads the journal and the arena now, and not
  // again for each partition, which may therefore lack the records that are acknowledged later.
  // Also returns the errors of Refresh.
  static absl::StatusOr<StoredLog> ReadOnce(FileSystem* file_system, const std::string& directory);

  // Reads new topics and new journal and arena records. Call it before StoredPartition::Refresh.
  // Returns the errors of LogTail::Refresh.
  absl::Status Refresh();

  // Returns the topics sorted by name, without internal topics. The pointers are valid until the
  // next Refresh.
  std::vector<const internal::CatalogTopic*> Topics() const;
  // Returns the topic, or NotFound (kUnknownTopic). The pointer is valid until the next Refresh.
  absl::StatusOr<const internal::CatalogTopic*> FindTopic(std::string_view name) const;
  // Returns a snapshot of the partition. NotFound (kUnknownPartition), or the errors of
  // StoredPartition.
  absl::StatusOr<StoredPartition> OpenPartition(const internal::CatalogTopic& topic,
                                                int32_t partition) const;
  // The committed offsets of each group, sorted by topic and partition.
  using Groups = std::map<std::string, std::vector<TopicPartitionOffset>>;
  absl::StatusOr<Groups> ReadGroups() const;
  // The outstanding records of a share group in one partition.
  struct QueueState {
    std::string topic;
    int32_t partition = 0;
    int64_t start = 0;    // the first unfinished offset
    int64_t waiting = 0;  // records that were never delivered
    int64_t held = 0;     // records that are delivered but not acknowledged
    int64_t failed = 0;   // records that will be retried
  };
  // The states of each share group, sorted by topic and partition.
  using Queues = std::map<std::string, std::vector<QueueState>>;
  absl::StatusOr<Queues> ReadQueues() const;
  // Calls `use` with the holds of all groups, and returns its result.
  absl::Status ReadHolds(absl::FunctionRef<absl::Status(const internal::Holds&)> use) const;

  // These return the complete state, as a checkpoint would store it. Without `applies_deletions`,
  // the offsets include those that were deleted since the log's checkpoint.
  absl::StatusOr<std::vector<internal::CommittedOffset>> ReadOffsets(bool applies_deletions) const;
  absl::StatusOr<std::vector<internal::ShareSnapshot>> ReadShares() const;

 private:
  explicit StoredLog(std::shared_ptr<LogMetadata> metadata);
  void TakeCatalog();
  absl::Status LoadOffsets(internal::OffsetStore* offsets, bool applies_deletions) const;
  absl::Status LoadShares(internal::ShareGroups* groups) const;
  absl::StatusOr<Queues> DescribeQueues(internal::ShareGroups* groups) const;

  std::shared_ptr<LogTail> tail_;
  internal::CatalogFile catalog_;  // as of the last Refresh
  int64_t catalog_version_ = 0;
  bool keeps_tail_ = false;  // set by ReadOnce
};

}  // namespace eventlog::inline v1::inspect
