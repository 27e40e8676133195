// Isolates lost jobs. When a process dies, any of the jobs that it held may be the cause. Each of
// them is therefore retried in a process that holds no other job of the log, and that receives no
// other job until it ends. A busy process is never empty. When such a job is due, one process per
// queue *drains*: it receives no jobs until it has finished those that it holds.
//
// A job may run for hours, or wait for another job. So a drain and an isolation each block other
// jobs for at most kMaxWaitMs. One rule has no time limit: the final attempt of a lost job never
// shares a process with another lost job, so a job that crashes its worker is dead-lettered alone.
//
// One crash may lose hundreds of jobs. So that a lone worker still starts other jobs while it
// retries them, it pauses its isolations for kPauseMs whenever they have taken kMaxStreakMs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

// Decides what the polls of one process may deliver. Thread-safe.
class WorkerProcess {
 public:
  static constexpr int64_t kMaxWaitMs = 60'000;
  static constexpr int64_t kMaxStreakMs = 1'000;
  static constexpr int64_t kPauseMs = 500;

  // A lost job that is due in a queue of the polling consumer.
  struct LostJob {
    std::shared_ptr<ShareQueue> queue = {};  // null if there is none
    bool is_final = false;                   // the next attempt is its last
  };
  struct Admission {
    std::optional<ShareScope> scope = {};  // what the poll may deliver; nullopt: nothing
    // When this may change without a notification of IsolationWaiters.
    absl::Duration until_change = absl::InfiniteDuration();
  };

  // `groups` must outlive this object.
  explicit WorkerProcess(ShareGroups* groups) : groups_(groups), id_(groups->NewProcess()) {}
  ~WorkerProcess();
  WorkerProcess(const WorkerProcess&) = delete;
  WorkerProcess& operator=(const WorkerProcess&) = delete;

  WorkerProcessId id() const { return id_; }
  // Predicts BeginPoll. The scope is also kLost if a poll would begin a drain.
  Admission Peek(const LostJob& due, const LogMoment& now);
  // Admits a poll. If it returns a scope, call EndPoll after acquiring the records. With kLost,
  // acquire at most one record from `due.queue`, and report it with NoteIsolated first.
  std::optional<ShareScope> BeginPoll(const LostJob& due, const LogMoment& now);
  void NoteIsolated(const LostJob& job, int64_t offset, ShareHolder holder, const LogMoment& now);
  void EndPoll();
  // Call it when a consumer closes, because the drain may have been for that consumer.
  void CancelDrain();

 private:
  struct Isolated {
    std::weak_ptr<ShareQueue> queue;
    int64_t offset = 0;
    ShareHolder holder = 0;
    int64_t since_ms = 0;
    bool is_final = false;
  };
  struct Drain {
    std::weak_ptr<ShareQueue> queue;
    int64_t since_ms = 0;
  };

  Admission Decide(const LostJob& due, const LogMoment& now, bool polls)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Forgets the isolated jobs that are acknowledged, and a drain whose job is gone.
  void ForgetFinished(const LogMoment& now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the rest of the current pause, or zero. Begins a pause if one is due.
  absl::Duration UpdatePause(int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the time until this process may drain for the queue. If that is zero and `begins` is
  // set, begins the drain.
  absl::Duration TryDrain(const std::shared_ptr<ShareQueue>& queue, int64_t now_ms, bool begins)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndDrain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SetRestricted(bool is_restricted) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  ShareGroups* const groups_;
  const WorkerProcessId id_;
  Mutex mutex_;  // acquired before the locks of ShareGroups and its queues
  std::vector<Isolated> isolated_ ABSL_GUARDED_BY(mutex_);
  std::optional<Drain> drain_ ABSL_GUARDED_BY(mutex_);
  int64_t streak_ms_ ABSL_GUARDED_BY(mutex_) = 0;  // the isolations since the last pause
  std::optional<int64_t> paused_since_ms_ ABSL_GUARDED_BY(mutex_);
  int polls_ ABSL_GUARDED_BY(mutex_) = 0;  // admitted, and not ended
  bool is_polling_lost_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_poll_awaited_ ABSL_GUARDED_BY(mutex_) = false;  // another poll waits for EndPoll
  bool was_empty_ ABSL_GUARDED_BY(mutex_) = false;        // when it last considered a lost job
  bool is_restricted_ ABSL_GUARDED_BY(mutex_) = false;    // counted in IsolationWaiters
};

}  // namespace eventlog::inline v1::internal
