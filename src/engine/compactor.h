// Compacts topics: in small steps on the log's thread, or at once for a caller.
#pragma once

#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/gate.h"
#include "base/health.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "engine/eraser.h"
#include "engine/open_topics.h"
#include "engine/scheduler.h"
#include "io/file_cache.h"
#include "partition/compaction.h"

namespace eventlog::inline v1::internal {

// The parts of the log that it uses. They must outlive it.
struct CompactorEnvironment {
  const OpenTopics* topics = nullptr;
  const LogTime* time = nullptr;
  const Health* health = nullptr;
  const Gate* gate = nullptr;
  Scheduler* scheduler = nullptr;
  Eraser* eraser = nullptr;
};

// Thread-safe. Lock order: call_mutex_, the lock of checkpoints, mutex_.
class Compactor {
 public:
  // `make_checkpoint`: see Compact.
  Compactor(const CompactorEnvironment& environment, std::function<absl::Status()> make_checkpoint);

  // `files` of an opened log. Call it before anything else.
  void Start(FileCache* files) { files_ = files; }
  // Looks for work soon. The log's thread then does it in steps.
  void Schedule() { log_.scheduler->Schedule(task_, absl::ZeroDuration()); }
  // Rolls the segments that have reached max.compaction.lag.ms, so that they can be compacted.
  // Blocks on the disk. Call it from a task. The next call retries what has failed.
  void RollOverdueSegments();
  // Leaves only the newest record of each key, whatever the topic's configs say about when. Blocks
  // until that is done, one caller at a time. DataLoss (kCorruptData), ResourceExhausted,
  // FailedPrecondition (kPoisoned).
  absl::StatusOr<CompactionReport> Compact(const std::shared_ptr<Partition>& partition);
  // Ends what is under way, because the segments are about to change. What was done so far stays.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);
  // Runs `work` while no step is under way.
  void RunBetweenSteps(absl::FunctionRef<void()> work) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  std::unique_ptr<Compaction> Find() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::unique_ptr<Compaction> NewCompaction(const std::shared_ptr<Partition>& partition,
                                            bool everything) const;
  void DoStep();

  const CompactorEnvironment log_;
  const std::function<absl::Status()> make_checkpoint_;
  const Scheduler::TaskId task_;
  FileCache* files_ = nullptr;
  bool needs_checkpoint_ = false;                                // used by RollOverdueSegments only
  Mutex call_mutex_;                                             // one Compact at a time
  Mutex mutex_;                                                  // one step at a time
  std::unique_ptr<Compaction> running_ ABSL_GUARDED_BY(mutex_);  // null: none
  bool is_called_ ABSL_GUARDED_BY(mutex_) = false;               // by Compact
};

}  // namespace eventlog::inline v1::internal
