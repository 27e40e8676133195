#include "io/concurrent_tasks.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/monotonic.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "io/free_descriptors.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kAloneNs = 20'000'000;
constexpr std::size_t kMaxThreads = 32;
constexpr std::size_t kTasksPerThread = 4;
constexpr int kDescriptorsPerThread = 8;  // a task uses half of them

std::size_t ThreadsFor(std::size_t tasks) {
  std::size_t threads = std::min(kMaxThreads, tasks / kTasksPerThread);
  while (threads > 0 &&
         !HasFreeDescriptors(static_cast<int>(threads + 1) * kDescriptorsPerThread)) {
    threads /= 2;
  }
  return threads;
}

class TaskQueue {
 public:
  TaskQueue(std::size_t count, absl::FunctionRef<absl::Status(std::size_t)> task)
      : task_(task), count_(count) {}

  // Returns false if no task was left.
  bool RunNext() EVENTLOG_LOCKS(mutex_) {
    const std::optional<std::size_t> index = Take();
    if (!index.has_value()) return false;
    absl::Status failed = task_(*index);
    if (failed.ok()) return true;
    MutexLock lock(&mutex_);
    next_ = count_;
    if (status_.ok() || (IsRefusal(status_) && !IsRefusal(failed))) status_ = std::move(failed);
    return true;
  }
  void RunAll() EVENTLOG_LOCKS(mutex_) {
    while (RunNext()) continue;
  }
  std::size_t left() const {
    MutexLock lock(&mutex_);
    return count_ - next_;
  }
  absl::Status status() const {
    MutexLock lock(&mutex_);
    return status_;
  }

 private:
  std::optional<std::size_t> Take() EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    return next_ < count_ ? std::optional(next_++) : std::nullopt;
  }

  const absl::FunctionRef<absl::Status(std::size_t)> task_;
  const std::size_t count_;
  mutable Mutex mutex_;
  std::size_t next_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::Status RunTasks(Overlap overlap, std::size_t count,
                      absl::FunctionRef<absl::Status(std::size_t)> task) {
  TaskQueue tasks(count, task);
  const int64_t alone_until_ns = overlap == Overlap::kNever ? INT64_MAX : MonotonicNs() + kAloneNs;
  while (tasks.RunNext() && MonotonicNs() < alone_until_ns) continue;
  std::vector<Thread> threads(ThreadsFor(tasks.left()));
  // If a thread cannot be started, the others run its tasks.
  for (Thread& thread : threads)
    thread.Start("eventlog-files", [&tasks] { tasks.RunAll(); }).IgnoreError();
  tasks.RunAll();
  for (Thread& thread : threads) {
    if (thread.joinable()) thread.Join();
  }
  return tasks.status();
}

}  // namespace eventlog::inline v1::internal
