#include "engine/offsets/offset_records.h"

#include "base/error.h"
#include "catalog/topic_config.h"
#include "engine/append/record_check.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::Status TooLarge(std::string_view what, std::size_t bytes, std::string_view limit,
                      int64_t limit_bytes) {
  return MakeError(
      ErrorReason::kRecordTooLarge,
      fmt::format("{} needs up to {} bytes, but {} is {}", what, bytes, limit, limit_bytes));
}

absl::Status CheckCommit(std::string_view group, const TopicPartitionOffset& offset) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(group));
  if (offset.offset < 0) {
    return WithActualOffset(
        MakeError(ErrorReason::kBelowLogStart,
                  fmt::format("cannot commit the negative offset {}", offset.offset)),
        0);
  }
  if (offset.partition < 0 || offset.topic.empty()) {
    return MakeError(ErrorReason::kInvalidOption,
                     fmt::format("cannot commit an offset for topic '{}' partition {}: empty topic "
                                 "or negative partition",
                                 offset.topic, offset.partition));
  }
  if (offset.leader_epoch < -1) {
    return MakeError(ErrorReason::kInvalidOption,
                     fmt::format("cannot commit the invalid leader epoch {}", offset.leader_epoch));
  }
  // Reject commits for internal topics. A consumer of __consumer_offsets would never catch up,
  // because each of its commits would add a record to that topic.
  return CheckNotReserved(offset.topic);
}

}  // namespace eventlog::inline v1::internal
