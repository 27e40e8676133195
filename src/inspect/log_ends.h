// Looks up the end offsets of a log's partitions, and computes the lag of consumer groups.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::inspect {

// Caches the end offset of each partition. Not thread-safe.
class LogEnds {
 public:
  // `log` must outlive this object.
  explicit LogEnds(const StoredLog* log) : log_(log) {}
  // Returns the partition's end offset, or nullopt if the log has no such partition. Committed
  // offsets can refer to such partitions, because an application may commit its position in an
  // external source.
  absl::StatusOr<std::optional<int64_t>> Find(const TopicPartition& partition);
  // Returns the end offset minus the committed offset, or nullopt if the log has no such partition.
  absl::StatusOr<std::optional<int64_t>> Lag(const TopicPartitionOffset& committed);

 private:
  const StoredLog* const log_;
  std::map<TopicPartition, std::optional<int64_t>> ends_;
};

}  // namespace eventlog::inline v1::inspect
