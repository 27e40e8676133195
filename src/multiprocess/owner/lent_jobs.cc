#include "multiprocess/owner/lent_jobs.h"

#include <utility>

#include "base/error.h"
#include "client/local_share_consumer.h"
#include "multiprocess/protocol/claim_jobs.h"

namespace eventlog::inline v1::internal::multiprocess {

std::vector<int32_t> LentJobs::Add(const ConsumerRecords& records, const ShareRetries& retries,
                                   int64_t take) {
  std::vector<int32_t> counts;
  std::map<int64_t, int32_t> deliveries;  // of the jobs in the current hold, by offset
  for (const RecordView& view : records) {
    const auto* const hold = static_cast<const LocalShareHold*>(ShareHold::Of(view));
    const HeldRecord job = hold->At(view.offset());
    for (const ShareRange& range : hold->Detach()) deliveries[range.begin] = range.deliveries;
    Lent lent = {{*job.topic->name(), job.topic->id()}, job.queue, retries, take};
    lent_.try_emplace(job.holder, std::move(lent)).first->second.offsets.insert(view.offset());
    counts.push_back(deliveries[view.offset()]);
  }
  return counts;
}

void LentJobs::Claim(const Holding& holding, WorkerProcessId process) {
  if (lent_.contains(holding.holder)) return;
  auto queue = ClaimJobs(holding, process, engine_);
  if (!queue.ok()) return;
  Lent& lent = lent_[holding.holder] = {holding.topic, *std::move(queue), holding.retries};
  for (const Holding::Job& job : holding.jobs) lent.offsets.insert(job.offset);
}

absl::StatusOr<HeldRecord> LentJobs::Find(ShareHolder holder, int64_t offset) const {
  const auto found = lent_.find(holder);
  if (found == lent_.end()) {
    return MakeError(ErrorReason::kNotHeld,
                     "the job was already acknowledged or released, or this worker has lost it");
  }
  const Lent& lent = found->second;
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, engine_->topics().Find(lent.topic.name, lent.topic.id));
  return HeldRecord{std::move(topic), lent.queue, offset, holder};
}

void LentJobs::Forget(ShareHolder holder, int64_t offset) {
  const auto found = lent_.find(holder);
  if (found == lent_.end()) return;
  found->second.offsets.erase(offset);
  if (found->second.offsets.empty()) lent_.erase(found);
}

void LentJobs::Free(ShareHolder holder, Cause cause) {
  const auto lent = lent_.extract(holder);
  if (!lent.empty()) Free(holder, lent.mapped(), cause);
}

void LentJobs::FreeTaken(int64_t take) {
  std::erase_if(lent_, [take](const auto& entry) {
    if (entry.second.take == take) Free(entry.first, entry.second, Cause::kNeverReceived);
    return entry.second.take == take;
  });
}

void LentJobs::FreeAll(Cause cause) {
  for (const auto& [holder, lent] : std::exchange(lent_, {})) Free(holder, lent, cause);
}

void LentJobs::ForgetAcknowledged() {
  std::erase_if(lent_, [](auto& entry) {
    const auto& [holder, lent] = entry;
    ShareQueue* const queue = lent.queue.get();
    MutexLock lock(&queue->mutex);
    for (const int64_t offset : lent.offsets) {
      if (queue->records.Held(offset, holder).has_value()) return false;
    }
    return true;
  });
}

void LentJobs::Free(ShareHolder holder, const Lent& lent, Cause cause) {
  ShareQueue* const queue = lent.queue.get();
  {
    Wakeups wakeups;
    MutexLock lock(&queue->mutex);
    for (const int64_t offset : lent.offsets) {
      if (cause == Cause::kEnded) {
        queue->records.Lose(offset, holder);
      } else if (cause == Cause::kClosed) {
        queue->records.Drop(offset, holder, {.backoff_ms = 0});
      } else if (cause == Cause::kAbandoned) {
        queue->records.Drop(offset, holder, lent.retries);
      } else if (queue->records.Held(offset, holder).has_value()) {
        queue->records.UndoHold(offset);
      }
      queue->before.Drop(offset, holder, lent.retries);
    }
    queue->waiters.NotifyLocked(&wakeups);
  }
  queue->isolation->NoteRelease();
}

}  // namespace eventlog::inline v1::internal::multiprocess
