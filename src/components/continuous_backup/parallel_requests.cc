#include "continuous_backup/fetch_in_order.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/thread.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxFetches = 10;

class FetchWindow {
 public:
  FetchWindow(std::size_t count, absl::FunctionRef<UseFetched(std::size_t)> fetch)
      : fetch_(fetch), end_(count) {}

  void FetchAll() {
    MutexLock lock(&mutex_);
    while (next_ < end_) {
      next_ < taken_ + kMaxFetches ? FetchNext() : changed_.Wait(&mutex_);
    }
  }
  UseFetched Take() {
    MutexLock lock(&mutex_);
    if (next_ == taken_) FetchNext();  // there may be no other thread
    while (!fetched_.contains(taken_)) changed_.Wait(&mutex_);
    changed_.NotifyAll();
    return std::move(fetched_.extract(taken_++).mapped());
  }
  void Stop() {
    MutexLock lock(&mutex_);
    end_ = 0;
    changed_.NotifyAll();
  }

 private:
  void FetchNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::size_t index = next_++;
    mutex_.Unlock();
    UseFetched use = fetch_(index);
    mutex_.Lock();
    fetched_.emplace(index, std::move(use));
    changed_.NotifyAll();
  }

  const absl::FunctionRef<UseFetched(std::size_t)> fetch_;
  Mutex mutex_;
  CondVar changed_;
  std::size_t end_ ABSL_GUARDED_BY(mutex_);
  std::size_t next_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t taken_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::size_t, UseFetched> fetched_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::Status FetchInOrder(std::size_t count, absl::FunctionRef<UseFetched(std::size_t)> fetch) {
  FetchWindow window(count, fetch);
  std::vector<Thread> threads(std::min(count / 2, kMaxFetches));
  for (Thread& thread : threads) thread.Start([&window] { window.FetchAll(); }).IgnoreError();
  absl::Status used;
  for (std::size_t i = 0; i < count && used.ok(); ++i) used = window.Take()();
  window.Stop();
  for (Thread& thread : threads) {
    if (thread.joinable()) thread.Join();
  }
  return used;
}

}  // namespace eventlog::inline v1::internal
