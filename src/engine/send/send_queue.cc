#include "engine/send/send_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/error.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<SendQueue::Queued> SendQueue::Push(const ProducerRecord& record, Send* send,
                                                  const Config& config, const LogTime& time,
                                                  absl::Span<const AppendCondition> conditions) {
  const LogMoment now = time.Now();
  MutexLock lock(&mutex_);
  EVENTLOG_ASSIGN_OR_RETURN(Appended appended, partition_->Append({&record, 1}, now, conditions));
  const bool is_due =
      config.linger <= absl::ZeroDuration() || waiting_bytes_ + send->bytes >= config.batch_bytes;
  if (is_due) {
    due_ = kDueNow;
  } else if (!is_waiting_) {
    due_ = time.clock()->Monotonic() + config.linger;
  }
  return Add(send, std::move(appended), TimestampMs(record, now.wall_ms), config);
}

SendQueue::Queued SendQueue::PushRejected(const absl::Status& why, Send* send,
                                          const Config& config) {
  MutexLock lock(&mutex_);
  Appended nothing = partition_->AppendedSoFar();
  nothing.rollback = AppendRollback::ForRejectedRecord(why);
  due_ = kDueNow;
  return Add(send, std::move(nothing), 0, config);
}

SendQueue::Queued SendQueue::Add(Send* send, Appended appended, int64_t timestamp_ms,
                                 const Config& config) {
  Queued queued;
  queued.is_first = !std::exchange(is_waiting_, true);
  queued.is_due = due_ == kDueNow;
  queued.is_unlisted = !std::exchange(listed_, true);
  queued.linger = config.linger;
  config_ = config;
  waiting_bytes_ += send->bytes;
  newer_.emplace_back(send, std::move(appended), timestamp_ms);
  return queued;
}

bool SendQueue::IsDueOrRejected() {
  MutexLock lock(&mutex_);
  return due_ == kDueNow || std::any_of(newer_.begin(), newer_.end(),
                                        [](const Pending& p) { return p.appended.IsRolledBack(); });
}

void SendQueue::Collect(absl::Duration now, bool all, int64_t* room,
                        std::vector<PendingAppend>* due) {
  MutexLock reporting(&report_mutex_);
  SettleLocked(absl::OkStatus());
  {
    MutexLock lock(&mutex_);
    if (!all && due_ > now) return;
    MoveNewer();
  }
  if (older_.empty()) return;
  collected_end_ = older_.back().appended.end_offset;
  absl::Span<Pending> awaited = Unreported();
  if (room != nullptr) {
    std::size_t count = 0;
    while (count < awaited.size() && *room > 0) *room -= awaited[count++].send.bytes;
    awaited = awaited.first(count);
  }
  // Wait for the newest record that was not rejected. Rejected records after it need no wait, and
  // are reported once the earlier records have been.
  const auto newest = std::find_if(awaited.rbegin(), awaited.rend(),
                                   [](const Pending& p) { return !p.appended.IsRolledBack(); });
  if (newest != awaited.rend()) due->push_back({partition_, newest->appended});
}

absl::Duration SendQueue::FinishRound(absl::Duration now) {
  MutexLock reporting(&report_mutex_);
  SettleLocked(absl::OkStatus());
  const int64_t collected_end = std::exchange(collected_end_, -1);
  MutexLock lock(&mutex_);
  if (!is_waiting_) return absl::InfiniteDuration();
  if (collected_end >= 0) {
    // Records below collected_end are still queued if this run had no room for them, or a later
    // record was rejected. They have already waited for `linger`, so they are due now. All other
    // records were queued after this run began.
    const bool is_due =
        (!older_.empty() && Unreported()[0].appended.first_offset < collected_end) ||
        waiting_bytes_ >= config_.batch_bytes;
    due_ = is_due || config_.linger <= absl::ZeroDuration() ? kDueNow : now + config_.linger;
  }
  return due_;
}

bool SendQueue::Delist() {
  MutexLock lock(&mutex_);
  if (is_waiting_) return false;
  listed_ = false;
  return true;
}

void SendQueue::Settle() {
  MutexLock reporting(&report_mutex_);
  SettleLocked(absl::OkStatus());
}

void SendQueue::Fail(const absl::Status& why) {
  MutexLock reporting(&report_mutex_);
  SettleLocked(why);
}

void SendQueue::Disown(const SendSink* sink, const absl::Status& why) {
  MutexLock reporting(&report_mutex_);
  SettleLocked(absl::OkStatus());
  {
    MutexLock lock(&mutex_);
    MoveNewer();
  }
  for (Pending& pending : Unreported()) {
    if (pending.send.sink != sink) continue;
    Report(&pending, why);
    pending.send.sink = nullptr;
  }
  FlushResults();
}

void SendQueue::SettleLocked(const absl::Status& rest) {
  int64_t reported_bytes = ReportOlder(rest);
  // Move newer_ only once, so that a producer that keeps sending cannot keep this thread here
  // forever. The next run of the send task reports later records.
  if (TakeNewer(rest)) reported_bytes += ReportOlder(rest);
  FlushResults();
  MutexLock lock(&mutex_);
  waiting_bytes_ -= reported_bytes;
  is_waiting_ = !older_.empty() || !newer_.empty();
}

int64_t SendQueue::ReportOlder(const absl::Status& rest) {
  int64_t bytes = 0;
  auto pending = older_.begin() + static_cast<std::ptrdiff_t>(reported_);
  for (; pending != older_.end(); ++pending) {
    const Appended& appended = pending->appended;
    if (partition_->IsAcknowledged(appended)) {
      Report(&*pending, RecordMetadata{number_, appended.first_offset,
                                       absl::FromUnixMillis(pending->timestamp_ms)});
    } else if (appended.IsRolledBack()) {
      Report(&*pending, appended.rollback->why());
    } else if (!rest.ok()) {
      Report(&*pending, rest);
    } else {
      break;
    }
    bytes += pending->send.bytes;
  }
  reported_ = static_cast<std::size_t>(pending - older_.begin());
  if (2 * reported_ >= older_.size()) {
    older_.erase(older_.begin(), pending);
    reported_ = 0;
  }
  return bytes;
}

bool SendQueue::TakeNewer(const absl::Status& rest) {
  MutexLock lock(&mutex_);
  if (!older_.empty() || newer_.empty()) return false;
  const Appended& next = newer_.front().appended;
  if (rest.ok() && !partition_->IsAcknowledged(next) && !next.IsRolledBack()) return false;
  MoveNewer();
  return true;
}

void SendQueue::MoveNewer() {
  if (older_.empty()) return older_.swap(newer_);
  older_.insert(older_.end(), std::make_move_iterator(newer_.begin()),
                std::make_move_iterator(newer_.end()));
  newer_.clear();
}

void SendQueue::Report(Pending* pending, absl::StatusOr<RecordMetadata> result) {
  Send* const send = &pending->send;
  if (send->sink == nullptr) return;
  if (send->sink != results_sink_) FlushResults();
  results_sink_ = send->sink;
  if (!result.ok()) result = OwnCopy(result.status());  // deep copy for another thread
  results_.push_back({std::move(send->done), send->bytes, send->flush_epoch, send->min_in_sync,
                      std::move(result)});
}

void SendQueue::FlushResults() {
  if (!results_.empty()) results_sink_->OnResolved(&results_);
}

SendQueue* SendQueues::Of(Partition* partition, int32_t number) {
  Lazy& lazy = queues_[static_cast<std::size_t>(number)];
  std::call_once(lazy.made, [&] {
    lazy.queue = std::make_shared<SendQueue>(partition->shared_from_this(), number);
  });
  return lazy.queue.get();
}

}  // namespace eventlog::inline v1::internal
