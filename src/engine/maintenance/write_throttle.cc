#include "engine/maintenance/write_throttle.h"

#include <algorithm>

#include "base/monotonic.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {
namespace {

// The least time that a checkpoint is expected to need for each partition that it seals.
constexpr int64_t kPartitionNs = 500'000;
constexpr int64_t kMinDelayNs = 1'000'000;  // shorter delays are added to a later one
// A delayed write makes the checkpoint itself if no other thread has begun one after this time, and
// after several times its expected duration. The background thread may be blocked in a callback, or
// may itself be the writer.
constexpr int64_t kMinPatienceNs = 100'000'000;
constexpr int64_t kPatienceFactor = 4;

}  // namespace

WriteThrottle::Checkpointing::Checkpointing(WriteThrottle* throttle)
    : throttle_(throttle), begun_ns_(MonotonicNs()) {
  MutexLock lock(&throttle_->mutex_);
  throttle_->is_checkpointing_ = true;
}

WriteThrottle::Checkpointing::~Checkpointing() {
  MutexLock lock(&throttle_->mutex_);
  throttle_->is_checkpointing_ = false;
  throttle_->has_checkpoint_failed_ = !has_freed_;
  throttle_->last_checkpoint_ns_ = MonotonicNs() - begun_ns_;
  throttle_->EndPeriod();
}

void WriteThrottle::Reset() {
  MutexLock lock(&mutex_);
  has_checkpoint_failed_ = false;
  EndPeriod();
}

void WriteThrottle::EndPeriod() {
  period_.reset();
  ++ended_periods_;
  period_ended_.NotifyAll();
}

// The records that producers have already queued reduce the space, but delay no writer. They can be
// larger than the whole journal, so a quarter of its size is always left to spread. That does not
// apply after a failed checkpoint, because the journal would grow with each further failure.
WriteThrottle::Period WriteThrottle::NewPeriod() const {
  const Journal& journal = *storage_->journal();
  int64_t queued_bytes = 0;
  int64_t unsealed_partitions = 0;
  for (const auto& partition : topics_->Partitions()) {
    queued_bytes += static_cast<int64_t>(partition->uncollected_bytes());
    if (partition->UnsealedAge().has_value()) ++unsealed_partitions;
  }
  const int64_t limit_bytes = journal.max_bytes() + journal.max_bytes() / 4;
  // The records that the checkpoint writes to the journal again use this space too.
  const int64_t least_bytes = journal.max_bytes() / 4 + journal.max_carried_bytes();
  const int64_t room_bytes =
      std::clamp(limit_bytes - journal.files().live_bytes() - queued_bytes,
                 has_checkpoint_failed_ ? 0 : least_bytes, journal.max_bytes() / 2);
  const int64_t expected_ns = std::max(last_checkpoint_ns_, unsealed_partitions * kPartitionNs);
  const int64_t now_ns = MonotonicNs();
  return {.rate = WriteRate(room_bytes, expected_ns),
          .begun_ns = now_ns,
          .overdue_ns = now_ns + std::max(kMinPatienceNs, kPatienceFactor * expected_ns),
          .base_bytes = journal.files().written_bytes() + queued_bytes};
}

bool WriteThrottle::Admit(int64_t queued_bytes) {
  MutexLock lock(&mutex_);
  if (!period_.has_value()) {
    if (!storage_->journal()->IsHalfFull()) return true;  // a checkpoint has just ended
    period_ = NewPeriod();
  }
  const int64_t written_bytes = storage_->journal()->files().written_bytes() - period_->base_bytes;
  period_->used_bytes = std::max(period_->used_bytes, written_bytes) + queued_bytes;
  const std::optional<int64_t> delay_ns = period_->rate.DueNs(period_->used_bytes);
  const uint64_t period = ended_periods_;
  if (!delay_ns.has_value()) {
    while (is_checkpointing_ && ended_periods_ == period) period_ended_.Wait(&mutex_);
    return ended_periods_ != period && !storage_->journal()->IsFull();
  }
  if (*delay_ns == 0) return true;
  const int64_t due_ns = period_->begun_ns + *delay_ns;
  while (ended_periods_ == period) {
    const int64_t now_ns = MonotonicNs();
    if (due_ns - now_ns < kMinDelayNs) break;
    const int64_t until_ns = is_checkpointing_ ? due_ns : std::min(due_ns, period_->overdue_ns);
    if (until_ns <= now_ns) return false;
    period_ended_.WaitFor(&mutex_, absl::Nanoseconds(until_ns - now_ns));
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
