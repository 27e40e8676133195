#include "streams/workers.h"

#include "base/error.h"

namespace eventlog::inline v1::streams_internal {

using internal::MutexLock;

Workers::~Workers() {
  {
    MutexLock lock(&mutex_);
    is_ending_ = true;
    changed_.NotifyAll();
  }
  for (const auto& thread : threads_) thread->Join();
}

absl::Status Workers::Start(int threads) {
  for (int i = 0; i < threads; ++i) {
    auto thread = std::make_unique<internal::Thread>();
    EVENTLOG_RETURN_IF_ERROR(thread->Start("eventlog-stream", [this] { Help(); }));
    threads_.push_back(std::move(thread));
  }
  return absl::OkStatus();
}

void Workers::Run(std::size_t count, absl::FunctionRef<void(std::size_t)> work) {
  Job job = {.work = work, .count = count};
  if (threads_.empty() || count < 2) {
    Do(&job);
    return;
  }
  {
    MutexLock lock(&mutex_);
    job_ = &job;
    ++jobs_;
    changed_.NotifyAll();
  }
  Do(&job);
  MutexLock lock(&mutex_);
  job_ = nullptr;
  while (busy_ > 0) changed_.Wait(&mutex_);
}

void Workers::Do(Job* job) {
  for (std::size_t i = job->next.fetch_add(1); i < job->count; i = job->next.fetch_add(1)) {
    job->work(i);
  }
}

void Workers::Help() {
  int64_t done = 0;
  for (;;) {
    Job* job = nullptr;
    {
      MutexLock lock(&mutex_);
      while (!is_ending_ && (job_ == nullptr || jobs_ == done)) changed_.Wait(&mutex_);
      if (is_ending_) return;
      job = job_;
      done = jobs_;
      ++busy_;
    }
    Do(job);
    MutexLock lock(&mutex_);
    --busy_;
    changed_.NotifyAll();
  }
}

}  // namespace eventlog::inline v1::streams_internal
