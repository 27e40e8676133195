// A work queue over topics: each record is delivered to one worker, which acknowledges it
// individually.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {
namespace internal {
struct HandleAccess;
class ShareConsumerState;
}  // namespace internal

// What a share consumer reads, and what happens to records that fail. Log::NewShareConsumer checks
// these options.
struct ShareConsumerOptions {
  // The share group. Each record goes to one worker of the group; every group gets all records. A
  // new group begins at the earliest record. Never empty, and not the name of a group that commits
  // offsets.
  std::string group = {};
  // The topics to read, with all partitions, including those added later. Never empty. Names and
  // patterns such as "orders-*" are as in ConsumerOptions::topics. Patterns never match
  // dead_letter_topic.
  std::vector<std::string> topics = {};
  // The maximum number of records that one Poll returns. A worker holds all of them while it
  // processes the first, and no other worker can take them, so use more than one for short jobs.
  // Default 1; 1 to 10,000.
  int32_t max_poll_records = 1;
  // The delay before a record is redelivered after its first failure. It doubles after each further
  // failure, up to an hour. Default 1 s; 1 ms to 1 h.
  absl::Duration retry_backoff = absl::Seconds(1);
  // How many times a record is delivered before it is dead-lettered. The final attempt is delivered
  // alone. A process crash counts as a failure. Twenty deliveries take eight hours. Default 20; 1
  // to 1,000,000.
  int32_t delivery_count_limit = 20;
  // Delivers a record no earlier than its timestamp, unless it has JobQueue::kImmediateHeader. Use
  // it to delay jobs; they do not block other records. Default false.
  bool wait_for_timestamp = false;
  // The topic for records that were rejected or have failed too often. It receives a copy of the
  // record, with Kafka's headers for the origin and the reason: __dlq.errors.topic, .partition,
  // .offset, .group, .delivery.count and .message. It is created on first use. It must not be
  // compacted or be among `topics`. Default: the group's name followed by ".dead-letters".
  std::string dead_letter_topic = {};
};

// Delivers each record to one worker at a time. Create one with Log::NewShareConsumer for all
// workers of the process. Thread-safe: any number of threads may poll it, each into its own
// ConsumerRecords, regardless of the number of partitions. It can be moved while no method runs,
// and may outlive its Log. The destructor closes it.
//
//     EVENTLOG_ASSIGN_OR_RETURN(auto jobs, log.NewShareConsumer({.group = "w", .topics = {"t"}}));
//     EVENTLOG_RETURN_IF_ERROR(jobs.Poll(absl::Seconds(10), &records));
//     for (const auto& job : records) EVENTLOG_RETURN_IF_ERROR(jobs.Accept(job));  // it is done
//
// You hold a record for the lifetime of the ConsumerRecords that Poll has filled, which may move to
// another thread. There is no time limit. Accept, release or reject each record. Refilling,
// clearing or destroying the container releases its unacknowledged records.
//
// A record that is held when the log is closed is available again immediately. If the process exits
// without closing the log, the record is *lost*, and may have caused the crash. It waits for its
// retry_backoff, counted from the next Poll of any worker. It is then delivered in isolation: to a
// process that holds no other record of the log, and that receives no other record until it has
// acknowledged this one. If all processes are busy, one receives no records until it has
// acknowledged its own. Each of these two waits ends after one minute, except that a final attempt
// never shares its process with another lost record.
//
// Accept is as durable as Consumer::Commit: it waits for an fsync if the record's topic has `disk`
// durability. Release does not sync, so after power loss the record may be redelivered earlier.
//
// Errors of every method that returns a Status, in addition to its own: FailedPrecondition
// (kClosed: the log is closed, or the handle was default-constructed or moved from; kForked: in a
// forked child process).
class ShareConsumer {
 public:
  ShareConsumer();
  ~ShareConsumer();
  ShareConsumer(ShareConsumer&&) noexcept;
  ShareConsumer& operator=(ShareConsumer&&) noexcept;

  // Replaces the contents of `records` with records that no other worker holds. Waits up to
  // `timeout` for one; with zero or less it does not wait. If there is none it returns OK without
  // records. Records are delivered roughly in offset order, but workers do not wait for each other.
  //
  // Poll also moves records that have failed too often to the dead-letter topic, and blocks for
  // that write. FailedPrecondition (kClosed: the consumer is closed; kPoisoned); ResourceExhausted
  // (kDiskFull: a delivery cannot be counted, or a dead letter cannot be written); DataLoss
  // (kCorruptData); NotFound (kUnknownTopic: the topic was deleted). After an error `records` is
  // empty.
  [[nodiscard]] absl::Status Poll(absl::Duration timeout, ConsumerRecords* records);
  // Returns a file descriptor for event loops, like Consumer::ReadyFd. It is readable while Poll
  // with a zero timeout would return records or an error. ResourceExhausted (too many open files).
  [[nodiscard]] absl::StatusOr<int> ReadyFd();

  // Marks the job as done: the record is never delivered again. Use WriteBatch::Accept to store the
  // job's results in the same atomic write, or to accept many records with one fsync.
  // FailedPrecondition (kNotHeld: the record was already acknowledged, or this consumer did not
  // deliver it; kPoisoned); ResourceExhausted (kDiskFull); NotFound (kUnknownTopic: the topic was
  // deleted). After an error other than kNotHeld you still hold the record.
  [[nodiscard]] absl::Status Accept(const RecordView& record);
  // Marks the job as failed: the record is redelivered after its retry_backoff, or after `delay` if
  // that is longer. Same errors as Accept.
  [[nodiscard]] absl::Status Release(const RecordView& record,
                                     absl::Duration delay = absl::ZeroDuration());
  // Marks the job as permanently failed: the record is dead-lettered immediately. `reason` is
  // human-readable text, truncated to 4 KiB. Same errors as Accept; also InvalidArgument
  // (kInvalidOption) if the dead-letter topic is compacted and the record has no key.
  [[nodiscard]] absl::Status Reject(const RecordView& record, std::string_view reason);
  // Like the above, and stores the first 16 KiB of `details`, such as a stack trace, in the header
  // DeadLetter::kDetails.
  [[nodiscard]] absl::Status Reject(const RecordView& record, std::string_view reason,
                                    std::string_view details);
  // Returns a job that the worker has not started. The delivery does not count, unless the disk is
  // full or the power fails, and the record is available again immediately. Does not sync.
  // FailedPrecondition (kNotHeld); NotFound (kUnknownTopic).
  [[nodiscard]] absl::Status GiveBack(const RecordView& record);
  // Like the above, but the record is available after `delay`, or after the next owner failover.
  // Use it for a job that this worker cannot process, so that its next Poll does not take it again.
  [[nodiscard]] absl::Status GiveBack(const RecordView& record, absl::Duration delay);
  // Declares that a held job cannot be the cause if this process dies, for example because it runs
  // in a child process. It is then retried after its backoff, without isolation. Does not sync.
  // Another thread may acknowledge the job concurrently. Same errors as Accept.
  [[nodiscard]] absl::Status ExemptFromIsolation(const RecordView& record);

  // Stops delivering records: Poll returns kClosed on all threads. Records that workers hold can
  // still be acknowledged. The group counts as active until this object is destroyed. Closing it
  // again is OK. Does not block.
  void Close();

 private:
  friend struct internal::HandleAccess;
  std::shared_ptr<internal::ShareConsumerState> state_;
};

}  // namespace eventlog::inline v1
