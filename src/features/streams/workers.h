// A thread pool that runs the iterations of a loop in parallel.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "base/thread.h"

namespace eventlog::inline v1::streams_internal {

class Workers {
 public:
  Workers() = default;
  ~Workers();
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  // Starts `threads` helper threads, which work alongside the caller of Run. Returns
  // ResourceExhausted if a thread cannot be created.
  absl::Status Start(int threads);
  // Calls `work` once for each index below `count`, and returns when all calls have finished.
  void Run(std::size_t count, absl::FunctionRef<void(std::size_t)> work);

 private:
  struct Job {
    absl::FunctionRef<void(std::size_t)> work;
    std::size_t count;
    std::atomic<std::size_t> next{0};
  };

  void Help() EVENTLOG_LOCKS(mutex_);
  static void Do(Job* job);

  std::vector<std::unique_ptr<internal::Thread>> threads_;
  internal::Mutex mutex_;
  internal::CondVar changed_;
  Job* job_ ABSL_GUARDED_BY(mutex_) = nullptr;
  int64_t jobs_ ABSL_GUARDED_BY(mutex_) = 0;  // number of jobs started so far
  std::size_t busy_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_ending_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::streams_internal
