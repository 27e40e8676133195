// Compacts topics, either incrementally on the background thread or synchronously for a caller.
// In the background, it also runs the Thinner, which must not rewrite segments concurrently.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/fair_mutex.h"
#include "base/gate.h"
#include "base/health.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "engine/maintenance/eraser.h"
#include "engine/maintenance/scheduler.h"
#include "engine/maintenance/thinner.h"
#include "engine/maintenance/tombstone_readers.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "partition/compaction_report.h"

namespace eventlog::inline v1::internal {

class Checkpointer;
class Compaction;

// The parts of the log that the Compactor uses. They must outlive it.
struct CompactorEnvironment {
  const OpenTopics* topics = nullptr;
  const LogTime* time = nullptr;
  const Health* health = nullptr;
  const Gate* gate = nullptr;
  Scheduler* scheduler = nullptr;
  const LogStorage* storage = nullptr;
  Checkpointer* checkpointer = nullptr;
  Eraser* eraser = nullptr;
  PartitionEvents* partition_events = nullptr;
  TombstoneEnvironment tombstones = {};
};

// Thread-safe. Lock order: call_mutex_, the Checkpointer's lock, mutex_.
class Compactor {
 public:
  explicit Compactor(const CompactorEnvironment& environment);
  ~Compactor();

  // Schedules a search for partitions to compact. The background thread compacts them in steps.
  void Schedule() { environment_.scheduler->Schedule(task_, absl::ZeroDuration()); }
  // Rolls each active segment that has reached max.compaction.lag.ms, so that it can be compacted.
  // Blocks on disk I/O. Must be called from a maintenance task. If a roll fails, the next call
  // retries it.
  void RollOverdueSegments();
  // Compacts the whole partition now, keeping only the newest record of each key. Ignores the
  // topic's min.cleanable.dirty.ratio and compaction lag settings. Blocks until done; concurrent
  // calls are serialized. Errors: DataLoss (kCorruptData), ResourceExhausted, FailedPrecondition
  // (kPoisoned).
  //
  // If the compaction was requested when the partition ended at `requested_end`, later records
  // replace older ones only as far as holds and min.compaction.lag.ms allow.
  absl::StatusOr<CompactionReport> Compact(const std::shared_ptr<Partition>& partition,
                                           int64_t requested_end = kMaxOffset);
  // Removes the records at these ascending, visible offsets from the segments of a managed topic.
  // Blocks and fails like Compact.
  absl::Status RemoveRecords(const TopicState& topic, absl::Span<const int64_t> offsets);
  // Cancels the running compaction. Call it before other code changes the segments. Segments that
  // are already compacted are kept.
  void Stop() EVENTLOG_LOCKS(mutex_);
  // Runs `work` while no compaction step is running.
  void RunBetweenSteps(absl::FunctionRef<void()> work) EVENTLOG_LOCKS(mutex_);

 private:
  // For `end` and `replacing_end`, see Compaction.
  void Start(const std::shared_ptr<Partition>& partition, std::optional<int64_t> end,
             int64_t replacing_end = kMaxOffset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t ReplacingEnd(const Partition& partition, int64_t requested_end) const;
  void End() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartIfDue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the readers of the compaction that has made the step, or null.
  std::shared_ptr<TombstoneReaders> StepInBackground() EVENTLOG_LOCKS(mutex_);
  void DoStep() EVENTLOG_LOCKS(mutex_);
  absl::Duration DelayAfterStep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const CompactorEnvironment environment_;
  const Scheduler::TaskId task_;
  bool needs_checkpoint_ = false;  // used by RollOverdueSegments only
  Mutex call_mutex_;               // one Compact at a time
  FairMutex mutex_;                // one step at a time
  std::shared_ptr<TombstoneReaders> readers_ ABSL_GUARDED_BY(mutex_);  // the guard of running_
  std::unique_ptr<Compaction> running_ ABSL_GUARDED_BY(mutex_);        // null if idle
  Thinner thinner_ ABSL_GUARDED_BY(mutex_);         // runs only while running_ is null
  bool is_called_ ABSL_GUARDED_BY(mutex_) = false;  // running_ was started by Compact()
  // The bytes that the background thread may compact without a delay. Negative while it is idle.
  int64_t credit_bytes_ ABSL_GUARDED_BY(mutex_) = -1;
};

}  // namespace eventlog::inline v1::internal
