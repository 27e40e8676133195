// Reads ranges of one partition as a share group receives them, without joining the group.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/fetcher.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. The caller must hold a Call (see call.h).
class PartitionScanner {
 public:
  PartitionScanner(const std::shared_ptr<TopicState>& topic, int32_t partition, std::string group)
      : topic_(topic), partition_(partition), group_(std::move(group)) {}
  PartitionScanner(const PartitionScanner&) = delete;
  PartitionScanner& operator=(const PartitionScanner&) = delete;

  const std::shared_ptr<TopicState>& topic() const { return topic_; }
  int32_t partition() const { return partition_; }
  const std::string& group() const { return group_; }

  // Makes the partition's latest records visible in this process. Call it before Read. NotFound
  // (kUnknownTopic, kUnknownPartition).
  absl::Status Refresh();
  // Visits the committed records in [`begin`, `end`) until `visit` returns false, and returns its
  // last result. `visit` must not call into the log.
  absl::StatusOr<bool> Read(int64_t begin, int64_t end,
                            absl::FunctionRef<bool(const RecordView&)> visit);

 private:
  const std::shared_ptr<TopicState> topic_;
  const int32_t partition_;
  const std::string group_;
  std::optional<PartitionFetcher> fetcher_;  // set by Refresh
};

}  // namespace eventlog::inline v1::internal
