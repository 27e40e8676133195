#include "client/share_acquirer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error.h"
#include "client/dead_letter_writer.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kFullDiskBackoffMs = 60'000;

}  // namespace

absl::StatusOr<std::vector<ShareRange>> ShareAcquirer::Take(const ShareWorker& worker,
                                                            std::size_t most, ShareReader* reader,
                                                            ShareBudget* room) {
  Taking taking = {worker, most, reader, room};
  if (engine_->shares()->is_held()) return taking.taken;
  EVENTLOG_RETURN_IF_ERROR(ScheduleLost(worker.scope));
  const absl::Status status = TakeOffers(&taking);
  if (taking.taken.empty() && !status.ok()) return status;
  if (taking.taken.empty()) return taking.taken;
  // Retried and delayed records were acquired first, so restore offset order.
  std::sort(taking.taken.begin(), taking.taken.end(),
            [](const ShareRange& a, const ShareRange& b) { return a.begin < b.begin; });
  const absl::Status counted = engine_->queues()->CountDeliveries(*from_.queue, taking.taken);
  if (counted.ok()) return std::move(taking.taken);
  MutexLock lock(&from_.queue->mutex);
  for (const ShareRange& record : taking.taken) from_.queue->records.UndoHold(record.begin);
  room->taken -= taking.taken.size();
  return counted;
}

// Persists the start of each backoff, so that a worker that restarts often does not restart it too.
absl::Status ShareAcquirer::ScheduleLost(ShareScope scope) {
  std::vector<ShareRange> scheduled;
  {
    Wakeups wakeups;
    MutexLock lock(&from_.queue->mutex);
    if (!from_.queue->records.has_unscheduled()) return absl::OkStatus();
    // On a follower or in a read-only log, these records may be held in another process.
    EVENTLOG_RETURN_IF_ERROR(engine_->role().CheckWritable());
    scheduled = from_.queue->records.ScheduleLost(
        now_, scope == ShareScope::kAll ? ShareRetries{.backoff_ms = 0} : retries_);
    from_.queue->waiters.NotifyLocked(&wakeups);
  }
  constexpr std::size_t kRangesPerRecord = 10'000;
  for (std::size_t i = 0; i < scheduled.size(); i += kRangesPerRecord) {
    const auto ranges = absl::MakeConstSpan(scheduled).subspan(i, kRangesPerRecord);
    EVENTLOG_RETURN_IF_ERROR(
        engine_->queues()->CountDeliveries(*from_.queue, {ranges.begin(), ranges.end()}));
  }
  return absl::OkStatus();
}

absl::Status ShareAcquirer::TakeOffers(Taking* taking) {
  const Partition& partition = *from_.partition();
  ShareQueue* const queue = from_.queue.get();
  MutexLock reading(&queue->reading);
  for (bool has_room = true; has_room && taking->left() > 0;) {
    std::optional<SharePartition::Offer> offer;
    {
      MutexLock lock(&queue->mutex);
      if (queue->records.start() < partition.log_start_offset()) {
        queue->records.Skip(0, partition.log_start_offset());
      }
      offer = queue->records.Next(now_, taking->reader->end(), taking->worker.scope);
    }
    if (!offer.has_value()) break;
    EVENTLOG_RETURN_IF_ERROR(engine_->role().CheckWritable());
    if (offer->deliveries >= retries_.delivery_count_limit &&
        taking->worker.dead_letters == DeadLetters::kDefer) {
      return absl::UnavailableError("a dead letter must be written first");
    }
    const absl::StatusOr<bool> taken = TakeOffer(*offer, taking);
    if (ReasonOf(taken.status()) == ErrorReason::kBelowLogStart) continue;  // deleted by retention
    if (IsDiskFull(taken.status()) && offer->deliveries >= retries_.delivery_count_limit) {
      // Its dead letter has to wait, but finishing the other records may free the space for it.
      MutexLock lock(&queue->mutex);
      queue->records.Postpone(offer->begin, now_, {.backoff_ms = kFullDiskBackoffMs});
      continue;
    }
    if (!offer->is_untouched && (!taken.ok() || offer->begin >= taking->reader->end())) {
      // Postpone an unreadable record, so that it does not block the others. That includes one
      // behind an open transaction, which a read_uncommitted member of the group has released.
      MutexLock lock(&queue->mutex);
      queue->records.Postpone(offer->begin, now_, retries_);
    }
    EVENTLOG_RETURN_IF_ERROR(taken.status());
    has_room = *taken;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ShareAcquirer::TakeOffer(const SharePartition::Offer& offer, Taking* taking) {
  if (offer.deliveries >= retries_.delivery_count_limit) {
    EVENTLOG_RETURN_IF_ERROR(DeadLetterExhausted(offer, taking->worker));
    return true;
  }
  ShareBudget* const room = taking->room;
  const std::size_t among = std::min(room->most, room->taken + offer.waiting);
  room->limit = std::min(room->limit, retries_.MaxBatchSize(offer.deliveries, among));
  if (taking->left() == 0) return false;
  std::vector<ShareReader::Found> found;
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, taking->reader->Read(offer, taking->left(), &found));
  MutexLock lock(&from_.queue->mutex);
  SharePartition* const records = &from_.queue->records;
  int64_t at = offer.begin;
  for (const ShareReader::Found& record : found) {
    records->Skip(std::exchange(at, record.offset + 1), record.offset);
    if (record.not_before_ms != 0) {
      records->Delay(record.offset, record.not_before_ms);
      continue;
    }
    records->Hold(record.offset, taking->worker.holder, offer.deliveries + 1,
                  taking->worker.process);
    taking->taken.push_back({record.offset, at, offer.deliveries + 1, 0});
    ++room->taken;
  }
  records->Skip(at, end);
  return end > offer.begin;
}

absl::Status ShareAcquirer::DeadLetterExhausted(const SharePartition::Offer& offer,
                                                const ShareWorker& worker) {
  {
    MutexLock lock(&from_.queue->mutex);
    from_.queue->records.Hold(offer.begin, worker.holder, offer.deliveries);
  }
  return WriteDeadLetter(engine_->queues(), {from_.topic, from_.queue, offer.begin, worker.holder},
                         dead_letter_topic_, {"delivery count limit reached"});
}

}  // namespace eventlog::inline v1::internal
