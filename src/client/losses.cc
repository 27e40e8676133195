#include "client/losses.h"

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMostNamedLosses = 100;

}  // namespace

void Losses::AddRecords(const TopicPartition& partition, int64_t first, int64_t end) {
  Add(fmt::format("{}-{}: the records at offsets {} to {}", partition.topic, partition.partition,
                  first, end - 1),
      end);
}

void Losses::AddTombstones(const TopicPartition& partition, std::string_view first, int64_t end,
                           int64_t next) {
  Add(fmt::format("{}-{}: tombstones at offsets {} to {}, so a copy of the topic may keep deleted "
                  "keys",
                  partition.topic, partition.partition, first, end - 1),
      next);
}

void Losses::Add(const std::string& range, int64_t next) {
  if (count_ == 0) next_ = next;
  if (++count_ <= kMostNamedLosses) ranges_ += range + "; ";
}

absl::Status Losses::Report(std::string_view group) const {
  if (count_ == 0) return absl::OkStatus();
  const std::string more = count_ > kMostNamedLosses
                               ? fmt::format("and {} more ranges; ", count_ - kMostNamedLosses)
                               : "";
  const std::string reader = group.empty() ? "the consumer" : fmt::format("group {}", group);
  return WithActualOffset(
      MakeError(ErrorReason::kBelowLogStart,
                fmt::format("records were deleted before {} read them: {}{}the next poll continues "
                            "with the remaining records",
                            reader, ranges_, more)),
      next_);
}

}  // namespace eventlog::inline v1::internal
