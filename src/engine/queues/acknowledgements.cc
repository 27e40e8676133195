#include "engine/queues/acknowledgements.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

Acknowledgements::~Acknowledgements() {
  if (held_.empty()) return;
  Return([](SharePartition* records, int64_t offset) { records->Unsettle(offset); });
}

absl::StatusOr<int32_t> ChangeHeld(const HeldRecord& record,
                                   void (SharePartition::*change)(int64_t offset)) {
  if (record.queue == nullptr) {
    return MakeError(ErrorReason::kNotHeld,
                     "cannot acknowledge a record that no share consumer delivered");
  }
  MutexLock lock(&record.queue->mutex);
  const auto deliveries = record.queue->records.Held(record.offset, record.holder);
  if (!deliveries.has_value()) {
    return MakeError(
        ErrorReason::kNotHeld,
        fmt::format("{}-{}: offset {} was already acknowledged or released", *record.topic->name(),
                    record.queue->key.partition, record.offset));
  }
  (record.queue->records.*change)(record.offset);
  return *deliveries;
}

absl::StatusOr<int32_t> Acknowledgements::Add(const HeldRecord& record) {
  absl::StatusOr<int32_t> deliveries = ChangeHeld(record, &SharePartition::Settle);
  if (deliveries.ok()) held_.push_back(record);
  return deliveries;
}

bool Acknowledgements::need_sync() const {
  return std::all_of(held_.begin(), held_.end(),
                     [](const HeldRecord& record) { return record.topic->NeedsSync(); });
}

WritePart Acknowledgements::PartFor(std::shared_ptr<Partition> partition) {
  for (const HeldRecord& record : held_) {
    if (changes_.empty() || changes_.back().queue != record.queue.get()) {
      changes_.push_back({record.queue.get(), {}, {}});
    }
    std::vector<ShareRange>& ranges = changes_.back().ranges;
    if (!ranges.empty() && ranges.back().end == record.offset) {
      ++ranges.back().end;
    } else {
      ranges.push_back({record.offset, record.offset + 1, ShareRange::kFinished, 0});
    }
  }
  for (Changes& changes : changes_) {
    changes.value = EncodeShareRanges(changes.ranges);
    records_.push_back({.key = changes.queue->encoded_key, .value = changes.value});
  }
  return {std::move(partition), records_};
}

void Acknowledgements::Release(int64_t not_before_ms) {
  Return([=](SharePartition* records, int64_t offset) { records->Release(offset, not_before_ms); });
}

void Acknowledgements::GiveBack(const LogMoment& now, absl::Duration delay) {
  const int64_t delay_ms = ShareRetries{.backoff_ms = 0}.WaitMs(/*deliveries=*/1, delay);
  Return([&](SharePartition* records, int64_t offset) {
    records->UndoHold(offset);
    if (delay_ms > 0) records->Postpone(offset, now, {.backoff_ms = delay_ms});
  });
}

void Acknowledgements::Return(absl::FunctionRef<void(SharePartition*, int64_t offset)> change) {
  for (const HeldRecord& record : std::exchange(held_, {})) {
    {
      Wakeups wakeups;
      MutexLock lock(&record.queue->mutex);
      change(&record.queue->records, record.offset);
      record.queue->waiters.NotifyLocked(&wakeups);
    }
    record.queue->isolation->NoteRelease();
  }
}

void Acknowledgements::Finish() {
  const std::vector<HeldRecord> finished = std::exchange(held_, {});
  for (const HeldRecord& record : finished) {
    MutexLock lock(&record.queue->mutex);
    record.queue->records.Finish(record.offset);
  }
  if (!finished.empty()) finished.front().queue->isolation->NoteRelease();
}

}  // namespace eventlog::inline v1::internal
