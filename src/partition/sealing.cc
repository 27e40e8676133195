#include "partition/sealing.h"

#include <utility>

#include "base/error.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {

Sealing::Sealing(std::shared_ptr<Partition> partition) : pending_{std::move(partition), {}} {
  Partition& sealed = *pending_.partition;
  MutexLock lock(&sealed.mutex_);
  if (sealed.tail_.empty()) return;
  sealed.tail_.CloseOpenBatch();
  batches_ = sealed.tail_.ClosedBelow(sealed.ends_.log_end());
  pending_.appended = sealed.UpToLogEnd();
}

absl::Status Sealing::Finish() const {
  if (batches_.empty()) return absl::OkStatus();
  Partition& sealed = *pending_.partition;
  Journal* const journal = sealed.environment_.journal;
  if (absl::Status durable = AwaitAppends(journal, {&pending_, 1});
      !durable.ok() && !IsRefusal(durable)) {
    return ReasonOf(durable) == ErrorReason::kUnknownTopic ? absl::OkStatus() : durable;
  }
  for (;;) {  // retry if a new atomic write prevented WriteClosedBatches from writing
    EVENTLOG_RETURN_IF_ERROR(sealed.WriteClosedBatches(/*wait=*/true));
    {
      MutexLock lock(&sealed.mutex_);
      if (!sealed.tail_.OldestIsAmong(batches_)) return absl::OkStatus();
    }
    EVENTLOG_RETURN_IF_ERROR(journal->SyncAndMark().status());
  }
}

}  // namespace eventlog::inline v1::internal
