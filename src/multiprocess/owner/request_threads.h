// Runs the requests that may block (see request_traits.h), each on a thread of its own.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <utility>

#include "absl/status/status.h"
#include "base/thread.h"

namespace eventlog::inline v1::internal::multiprocess {

// Not thread-safe.
class RequestThreads {
 public:
  // Fails like Thread::Start.
  absl::Status Start(ThreadName name, std::function<void()> run) {
    Running& running = running_.emplace_back();
    absl::Status started = running.thread.Start(name, [&running, run = std::move(run)] {
      run();
      running.is_done.store(true);
    });
    if (!started.ok()) running_.pop_back();
    return started;
  }
  // Joins the threads that have finished, or all.
  void Join(bool all) {
    running_.remove_if([all](Running& running) {
      if (!all && !running.is_done.load()) return false;
      running.thread.Join();
      return true;
    });
  }

 private:
  struct Running {
    Thread thread;
    std::atomic<bool> is_done{false};
  };

  std::list<Running> running_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
