// Tracks the records that producers have sent to one partition, until their results are reported to
// the producer (the sink).
//
// Invariants:
// - The queue is in offset order: first older_, then newer_. A record is appended to the partition
//   and added to newer_ under one lock, and newer_ is always moved to older_ as a whole.
// - Results are reported in offset order, exactly once.
// - A sink is not used after Disown.
// - A sending thread does not wait while another thread reports results, because the reporting
//   thread holds mutex_ only briefly.
//
// Lock order: report_mutex_, mutex_, then the partition's lock. The sink's lock is acquired only
// under report_mutex_.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/growing_list.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "eventlog/producer.h"
#include "eventlog/record.h"
#include "partition/append_wait.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// The outcome of sending one record, reported to its producer.
struct SendResult {
  SendCallback done;  // may be null
  int64_t bytes = 0;
  uint64_t flush_epoch = 0;
  int32_t min_in_sync = 1;  // success also requires this many in-sync replicas
  absl::StatusOr<RecordMetadata> result;
};

// Receives the results of sent records. Implemented by ProducerState.
class SendSink {
 public:
  virtual ~SendSink() = default;
  // Takes the results, which are in send order, and leaves the vector empty. Must not run
  // callbacks, because the caller holds a SendQueue lock.
  virtual void OnResolved(std::vector<SendResult>* results) = 0;
  // Runs the callbacks of the results received so far. Called with no lock held. A callback that
  // throws terminates the process.
  virtual void Deliver() noexcept = 0;
};

// Thread-safe.
class SendQueue : public std::enable_shared_from_this<SendQueue> {
 public:
  // Records wait to be batched with later ones until `linger` has passed or `batch_bytes` have
  // accumulated. They are then due to be written.
  struct Config {
    absl::Duration linger = absl::ZeroDuration();
    int64_t batch_bytes = 0;
  };
  struct Send {
    SendCallback done = {};
    SendSink* sink = nullptr;
    int64_t bytes = 0;
    uint64_t flush_epoch = 0;
    int32_t min_in_sync = 1;
  };
  // Tells the sender how to schedule a newly queued record.
  struct Queued {
    bool is_first = false;     // no other record was waiting
    bool is_due = false;       // the records must not wait any longer
    bool is_unlisted = false;  // the sender does not have this queue in its list yet
    absl::Duration linger = absl::ZeroDuration();
  };

  SendQueue(std::shared_ptr<Partition> partition, int32_t number)
      : partition_(std::move(partition)), number_(number) {}

  // Appends the record to the partition, queues it and consumes *send. Fails like
  // Partition::Append, in which case nothing is queued or consumed.
  absl::StatusOr<Queued> Push(const ProducerRecord& record, Send* send, const Config& config,
                              const LogTime& time,
                              absl::Span<const AppendCondition> conditions = {});
  // Queues the error `why` for a record that was not appended, so that its callback runs after
  // those of earlier records.
  Queued PushRejected(const absl::Status& why, Send* send, const Config& config);

  // Returns whether any queued record is already due or was rejected. Call it after adding the
  // queue to the sender's list, because a send task that ran before then did not see this queue.
  bool IsDueOrRejected();

  // --- for the send task, which runs on one thread at a time
  // Reports the available results (see Settle). If the remaining records are due, or `all` is set,
  // adds the newest one to `due`. Waiting for that record also waits for the earlier ones. If
  // `room` is not null, it considers only the oldest records, until they have used up `*room`
  // bytes.
  void Collect(absl::Duration now, bool all, int64_t* room, std::vector<PendingAppend>* due)
      EVENTLOG_LOCKS(mutex_);
  // Reports the available results (see Settle), and returns the time at which the remaining records
  // are due: kDueNow, a monotonic time, or InfiniteDuration if there are none. Call it after
  // waiting for the records that Collect returned at `now`.
  absl::Duration FinishRound(absl::Duration now) EVENTLOG_LOCKS(mutex_);
  // Returns true if the queue is empty. The caller must then remove it from the sender's list.
  bool Delist();

  // --- for any thread
  // Reports the acknowledged and rejected records, up to the first that is still pending.
  void Settle() EVENTLOG_LOCKS(mutex_);
  // Like Settle, and fails the remaining records with `why`.
  void Fail(const absl::Status& why) EVENTLOG_LOCKS(mutex_);
  // Like Settle, and fails this sink's remaining records with `why`. If those records are
  // acknowledged or rejected later, the result is discarded.
  void Disown(const SendSink* sink, const absl::Status& why) EVENTLOG_LOCKS(mutex_);

  static constexpr absl::Duration kDueNow = -absl::InfiniteDuration();

 private:
  struct Pending {
    Pending(Send* taken, Appended its_place, int64_t its_timestamp_ms)
        : send(std::move(*taken)), appended(std::move(its_place)), timestamp_ms(its_timestamp_ms) {}
    Send send;
    Appended appended;
    int64_t timestamp_ms;
  };

  // Adds a record to newer_. The caller must update due_ first.
  Queued Add(Send* send, Appended appended, int64_t timestamp_ms, const Config& config)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Reports the available results. If `rest` is an error, also fails all other records with it;
  // otherwise they remain queued.
  void SettleLocked(const absl::Status& rest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_)
      EVENTLOG_LOCKS(mutex_);
  // Reports the results of the records in older_, up to the first that has no result yet. Returns
  // the total size of the reported records.
  int64_t ReportOlder(const absl::Status& rest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_);
  absl::Span<Pending> Unreported() ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_) {
    return absl::MakeSpan(older_).subspan(reported_);
  }
  // Moves newer_ to older_ if older_ is empty. Returns false if there is nothing more to report.
  bool TakeNewer(const absl::Status& rest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void MoveNewer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_, mutex_);
  void Report(Pending* pending, absl::StatusOr<RecordMetadata> result)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_);
  void FlushResults() ABSL_EXCLUSIVE_LOCKS_REQUIRED(report_mutex_);

  const std::shared_ptr<Partition> partition_;
  const int32_t number_;

  Mutex report_mutex_;
  std::vector<Pending> older_ ABSL_GUARDED_BY(report_mutex_);
  // The reported records at the front of older_. They are erased when they are half of it.
  std::size_t reported_ ABSL_GUARDED_BY(report_mutex_) = 0;
  // The end offset of the records that Collect selected in the current run of the send task, or -1.
  int64_t collected_end_ ABSL_GUARDED_BY(report_mutex_) = -1;
  // Results that are waiting to be passed to results_sink_.
  std::vector<SendResult> results_ ABSL_GUARDED_BY(report_mutex_);
  SendSink* results_sink_ ABSL_GUARDED_BY(report_mutex_) = nullptr;

  Mutex mutex_ ABSL_ACQUIRED_AFTER(report_mutex_);
  std::vector<Pending> newer_ ABSL_GUARDED_BY(mutex_);
  bool is_waiting_ ABSL_GUARDED_BY(mutex_) = false;  // older_ or newer_ is non-empty
  int64_t waiting_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  Config config_ ABSL_GUARDED_BY(mutex_);       // passed with the most recent record
  absl::Duration due_ ABSL_GUARDED_BY(mutex_);  // when the waiting records are due
  bool listed_ ABSL_GUARDED_BY(mutex_) = false;
};

// The queues of one topic. Each is created when it is first used. Thread-safe.
class SendQueues {
 public:
  // Adds a slot for the next partition's queue. Must be called from one thread at a time, and
  // before Of is called for that partition.
  void AddPartition() { queues_.Grow(); }
  // Returns the partition's queue, which lives as long as this object. Locks only to create it.
  SendQueue* Of(Partition* partition, int32_t number);

 private:
  struct Lazy {
    std::once_flag made;
    std::shared_ptr<SendQueue> queue;
  };
  GrowingList<Lazy> queues_;
};

}  // namespace eventlog::inline v1::internal
