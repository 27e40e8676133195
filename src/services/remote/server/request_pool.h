// The threads on which a LogServer executes calls. Concurrent writes share their fsyncs.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>

#include "base/mutex.h"
#include "multiprocess/owner/request_threads.h"

namespace eventlog::inline v1::remote {

// Thread-safe. Threads are started on demand, and all but one end when they are idle.
class RequestPool {
 public:
  static constexpr std::size_t kMaxThreads = 64;

  // Fails like Thread::Start.
  absl::Status Start();
  // Does not block.
  void Post(std::function<void()> task);
  // Joins the threads that have ended.
  void Reap();
  // Runs the remaining tasks, and joins all threads. Post must not be called concurrently.
  void Stop();

 private:
  absl::Status AddThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Work();

  internal::Mutex mutex_;
  internal::CondVar changed_;
  std::deque<std::function<void()>> tasks_ ABSL_GUARDED_BY(mutex_);
  std::size_t count_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t idle_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  internal::multiprocess::RequestThreads threads_;  // guarded by mutex_ until Stop
};

}  // namespace eventlog::inline v1::remote
