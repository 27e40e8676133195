#include "kafka/topics/log_size_limit.h"

#include "base/error.h"
#include "engine/topics/open_topics.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka {

absl::Status LogSizeLimit::Admit(int64_t bytes) {
  if (!engine_->options().memory || allowance_.fetch_sub(bytes) >= bytes) return absl::OkStatus();
  int64_t used_bytes = 0;
  for (const auto& partition : engine_->topics().Partitions()) used_bytes += partition->bytes();
  // Records take more space than their requests, so measure again long before the limit.
  const int64_t left_bytes = max_bytes_ - used_bytes - bytes;
  allowance_.store(left_bytes / 16);
  if (left_bytes >= 0) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kDiskFull,
      fmt::format("the log in memory has {} bytes, and {} more would exceed its limit of {}: "
                  "delete topics or records, or raise --max-memory (max_memory_bytes)",
                  used_bytes, bytes, max_bytes_));
}

}  // namespace eventlog::inline v1::kafka
