#include "partition/append_pause.h"

#include <utility>

#include "journal/watermark_tracker.h"
#include "partition/append_wait.h"

namespace eventlog::inline v1::internal {

AppendPause::AppendPause(std::shared_ptr<Partition> partition) : partition_(std::move(partition)) {
  Partition& paused = *partition_;
  MutexLock lock(&paused.mutex_);
  paused.is_paused_ = true;
  paused.tail_.CloseOpenBatch();  // stops TryAppend
}

AppendPause::~AppendPause() {
  Partition& paused = *partition_;
  MutexLock lock(&paused.mutex_);
  paused.is_paused_ = false;
  paused.spare_chunk_.reset();  // the segment with its reserved space may have been deleted
}

absl::Status AppendPause::AwaitEarlierAppends() const {
  const PendingAppend pending = {partition_, partition_->AppendedSoFar()};
  return AwaitResolved(partition_->environment_.journal, {&pending, 1});
}

void AppendPause::DropDeletedBatches() const {
  Partition& paused = *partition_;
  MutexLock segment_lock(&paused.segment_mutex_);
  MutexLock lock(&paused.mutex_);
  paused.tail_.PopOldest(paused.tail_.ClosedBelow(paused.log_start_offset()).size());
  paused.bypass_->TrackUntil(paused.high_watermark());  // no arena batch is open (R22)
}

}  // namespace eventlog::inline v1::internal
