#include "continuous_backup/parallel_requests.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/thread.h"

namespace eventlog::inline v1::internal {
namespace {

class RequestWindow {
 public:
  RequestWindow(std::size_t count, absl::FunctionRef<UseResponse(std::size_t)> request)
      : request_(request), end_(count) {}

  void SendAll() {
    MutexLock lock(&mutex_);
    while (next_ < end_) {
      next_ < taken_ + kMaxRequests ? SendNext() : changed_.Wait(&mutex_);
    }
  }
  UseResponse Take() {
    MutexLock lock(&mutex_);
    if (next_ == taken_) SendNext();  // there may be no other thread
    while (!responses_.contains(taken_)) changed_.Wait(&mutex_);
    changed_.NotifyAll();
    return std::move(responses_.extract(taken_++).mapped());
  }
  void Stop() {
    MutexLock lock(&mutex_);
    end_ = 0;
    changed_.NotifyAll();
  }

 private:
  void SendNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::size_t index = next_++;
    mutex_.Unlock();
    UseResponse use = request_(index);
    mutex_.Lock();
    responses_.emplace(index, std::move(use));
    changed_.NotifyAll();
  }

  const absl::FunctionRef<UseResponse(std::size_t)> request_;
  Mutex mutex_;
  CondVar changed_;
  std::size_t end_ ABSL_GUARDED_BY(mutex_);
  std::size_t next_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t taken_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::size_t, UseResponse> responses_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::Status RequestInOrder(std::size_t count, std::size_t parallelism,
                            absl::FunctionRef<UseResponse(std::size_t)> request) {
  RequestWindow window(count, request);
  parallelism = std::min(parallelism, count);
  std::vector<Thread> threads(parallelism > 1 ? parallelism : 0);
  for (Thread& thread : threads)
    thread.Start("eventlog-store", [&window] { window.SendAll(); }).IgnoreError();
  absl::Status used;
  for (std::size_t i = 0; i < count && used.ok(); ++i) used = window.Take()();
  window.Stop();
  for (Thread& thread : threads) {
    if (thread.joinable()) thread.Join();
  }
  return used;
}

absl::Status RequestAll(std::size_t count, std::size_t parallelism,
                        absl::FunctionRef<absl::Status(std::size_t)> request) {
  return RequestInOrder(count, parallelism, [request](std::size_t i) -> UseResponse {
    return [status = request(i)] { return status; };
  });
}

}  // namespace eventlog::inline v1::internal
