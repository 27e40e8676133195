// Describes, lists, counts and cancels the jobs of a work queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/topic.h"

namespace eventlog::inline v1 {
namespace internal {
class JobQueueState;
}  // namespace internal

// The state of a job in one share group. kDone and kCancelled require an outcome (see JobQueue).
enum class JobState : int32_t {
  kDelayed = 0,    // its timestamp is in the future, or its retry backoff has not elapsed
  kWaiting = 1,    // the next free worker can receive it
  kRunning = 2,    // a worker holds it
  kFinished = 3,   // it is never delivered again, is not dead, and has no outcome
  kDone = 4,       // a worker has accepted it
  kDead = 5,       // it is in the dead-letter topic
  kCancelled = 6,  // JobQueue::Cancel or Purge has finished it
};

// Returns "delayed", "waiting", "running", "finished", "done", "dead" or "cancelled". Thread-safe.
[[nodiscard]] std::string_view JobStateName(JobState state);

// A job at the time of the call that returned it.
struct JobDescription {
  std::string id = {};  // see JobQueue
  int32_t partition = 0;
  int64_t offset = 0;                   // of its newest record, which a redrive may have appended
  JobState state = JobState::kWaiting;  // it may have changed since
  // The deliveries since it was appended, including a running one. 0 for kFinished and kCancelled.
  int32_t delivery_count = 0;
  absl::Time due = absl::InfinitePast();  // kDelayed: when it can be delivered, by the wall clock
  // The value of its outcome: the reason for kDead, and the result for kDone.
  std::string outcome = {};
};

// The number of unfinished jobs in each state.
struct JobCounts {
  int64_t delayed = 0;  // JobState::kDelayed
  int64_t waiting = 0;  // JobState::kWaiting: the backlog
  int64_t running = 0;  // JobState::kRunning
  friend bool operator==(const JobCounts&, const JobCounts&) = default;
};

// Selects the jobs that JobQueue::List returns.
struct JobFilter {
  std::optional<JobState> state = {};  // kDelayed, kWaiting or kRunning. Default: all three
  std::size_t limit = 100;             // the maximum number of jobs; at least 1
  std::string after = {};  // for the next page, the ID of the last job of the previous one
};

// The jobs of one share group in one topic. It does not join the group, and works in every process
// of a shared log. A read-only log and a follower cannot cancel, and report a job that was lost
// with its worker as running until a worker has polled. Thread-safe. It can be copied, and may
// outlive its Log.
//
//     EVENTLOG_ASSIGN_OR_RETURN(auto queue, eventlog::JobQueue::Open(orders, "packers"));
//     EVENTLOG_RETURN_IF_ERROR(queue.Purge().status());  // cancels the backlog
//
// A job's ID is a string of at most 63 ASCII characters. It consists of the topic ID, the
// partition, the offset and the leader epoch. It therefore never refers to another job that reuses
// the offset after a restore, a power loss or the recreation of the topic. A Redrive preserves it.
//
// A group records outcomes if the topic OutcomeTopicOf(group) exists. The write that dead-letters
// or cancels a job then appends a record to that topic. Its key is the job's ID, its header
// kStateHeader is the JobStateName, and its value is the reason. To store a result, append such a
// record with the state "done" in the Write that accepts the job. Create the outcome topic with
// CleanupPolicy::kCompact.
//
// Errors of every method that returns a Status, in addition to its own: FailedPrecondition
// (kClosed, kForked, as for Topic); NotFound (kUnknownTopic: the topic was deleted); DataLoss
// (kCorruptData). These methods block on disk reads and, in a guest, on the owner.
class JobQueue {
 public:
  static constexpr std::string_view kStateHeader = "state";  // a header of every outcome
  // An optional header of an outcome: the job's delivery count, in decimal.
  static constexpr std::string_view kDeliveryCountHeader = "deliveries";
  // A header that makes a job due regardless of its timestamp. Add it to jobs without a delay, so
  // that they are not delayed if the wall clock is set back. Its value is ignored.
  static constexpr std::string_view kImmediateHeader = "__job.now";
  // Returns the group's name followed by ".job-outcomes".
  [[nodiscard]] static std::string OutcomeTopicOf(std::string_view group);
  // Returns the key under which Topic::Latest and Topic::History find the group's redriven jobs
  // that have the key `key`. Under their own key, lookups find only the originals.
  [[nodiscard]] static std::string RedrivenKeyOf(std::string_view group, std::string_view key);

  // The group need not exist yet; all records are unfinished jobs then. InvalidArgument
  // (kInvalidOption: the group has no name, or the topic belongs to a Kafka cluster);
  // FailedPrecondition (kInconsistentGroupProtocol: the group commits offsets). Does not block.
  [[nodiscard]] static absl::StatusOr<JobQueue> Open(const Topic& topic, std::string_view group);
  JobQueue();  // closed

  // Returns the ID of a record that was read from the queue's topic. Empty for a closed handle.
  // Does not block.
  [[nodiscard]] std::string IdOf(const RecordView& job) const;
  // Returns the ID of the job at a position, such as the one that an append has returned. NotFound
  // (kUnknownPartition; kUnknownJob: there is no such record).
  [[nodiscard]] absl::StatusOr<std::string> IdAt(int32_t partition, int64_t offset) const;
  // Returns the job at a position as a worker receives it. Unlike a Consumer, this also finds a
  // redriven job. Same errors as IdAt.
  [[nodiscard]] absl::StatusOr<Record> RecordAt(int32_t partition, int64_t offset) const;

  // Returns the state of a job. InvalidArgument (kInvalidOption: the ID is malformed); NotFound
  // (kUnknownJob: the ID belongs to another topic, or both the job and its outcome are gone).
  [[nodiscard]] absl::StatusOr<JobDescription> Describe(std::string_view id) const;
  // Returns unfinished jobs, ordered by partition and offset. RecordAt returns their contents.
  // InvalidArgument (kInvalidOption).
  [[nodiscard]] absl::StatusOr<std::vector<JobDescription>> List(
      const JobFilter& filter = {}) const;
  // Counts the unfinished jobs. Of a long backlog, it reads only the segments with delayed jobs,
  // unless the partition has transactions or was compacted, or another queue of the topic has had
  // dead jobs.
  [[nodiscard]] absl::StatusOr<JobCounts> Count() const;

  // Cancels a delayed or waiting job, as durably as ShareConsumer::Accept. Returns false if the job
  // is running, or is finished without the outcome kCancelled. Same errors as Describe; also
  // ResourceExhausted (kDiskFull), FailedPrecondition (kPoisoned, kNotLeader) and PermissionDenied
  // (kReadOnly).
  [[nodiscard]] absl::StatusOr<bool> Cancel(std::string_view id) const;
  // Cancels all delayed and waiting jobs that were appended before the call, and returns their
  // number. Workers may be active. It is not atomic: after an error, some jobs may be cancelled.
  // Same errors as Cancel.
  [[nodiscard]] absl::StatusOr<int64_t> Purge() const;

 private:
  std::shared_ptr<const internal::JobQueueState> state_;
};

}  // namespace eventlog::inline v1
