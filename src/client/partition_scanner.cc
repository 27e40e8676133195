#include "client/partition_scanner.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "client/record_pins.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {

absl::Status PartitionScanner::Refresh() {
  const Engine& engine = *topic_->engine();
  if (engine.is_guest()) {
    const bool is_known = topic_->FindPartition(partition_).ok();
    EVENTLOG_RETURN_IF_ERROR(
        engine.role().tailer()->RefreshPartition(*topic_, is_known ? partition_ : kAnyPartition));
  }
  EVENTLOG_RETURN_IF_ERROR(topic_->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(topic_->FindPartition(partition_).status());
  if (!fetcher_.has_value()) {
    fetcher_.emplace(topic_, partition_).SkipUncommitted();
    fetcher_->SetShareGroup(&group_);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> PartitionScanner::Read(int64_t begin, int64_t end,
                                            absl::FunctionRef<bool(const RecordView&)> visit) {
  constexpr FetchLimits kLimits = {.max_records = 1000, .fetch_bytes = 256 << 10};
  const Partition& records_of = *topic_->partition(partition_);
  end = std::min(end, records_of.high_watermark());
  fetcher_->SetUntil(end);
  for (int64_t next = begin; (next = std::max(next, records_of.log_start_offset())) < end;) {
    std::vector<RecordView> records;
    RecordPins pins;
    fetcher_->SetPosition(next);
    const absl::StatusOr<bool> has_advanced = fetcher_->Fetch(kLimits, &records, &pins);
    // Retention has deleted the records during the read.
    if (ReasonOf(has_advanced.status()) == ErrorReason::kBelowLogStart &&
        records_of.log_start_offset() > next) {
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(has_advanced.status());
    if (!std::all_of(records.begin(), records.end(), visit)) return false;
    if (!*has_advanced) break;
    next = *fetcher_->position();
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
