// Lets the event loop thread run a task that rarely blocks, and is usually cheaper than handing it
// to another thread. If the task does block, a standby thread runs the event loop until the task
// has finished.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "base/thread.h"
#include "base/wake_word.h"
#include "net/loop.h"

namespace eventlog::inline v1::net {

class StandbyThread {
 public:
  // `loop` must outlive this object, and must be stopped before this object is destroyed.
  explicit StandbyThread(Loop* loop) : loop_(loop) {}
  ~StandbyThread();
  StandbyThread(const StandbyThread&) = delete;
  StandbyThread& operator=(const StandbyThread&) = delete;

  // Runs the task on the calling thread, which must be the loop thread. If the task blocks, the
  // standby thread runs other tasks of the loop during this call, and gives the loop back before
  // the call returns. Returns false without running the task if no standby thread is available.
  bool RunWithStandby(absl::FunctionRef<void()> task);

 private:
  void Watch();
  void Lead();

  Loop* const loop_;
  internal::Thread thread_;
  // A counter that is odd while a task is running. Both threads try to increment an odd value: the
  // loop thread when the task ends, and the standby thread when it finds the task blocked. The
  // thread that succeeds runs the loop.
  std::atomic<uint32_t> turn_ = 0;
  std::atomic<bool> sleeps_ = false;  // the standby thread sleeps until the next task
  std::atomic<bool> is_over_ = false;
  std::atomic<bool> is_back_ = false;  // the original loop thread has finished its task
  // True while the standby thread runs the loop. Accessed only by the thread that runs the loop.
  bool leads_ = false;
  internal::WakeWord wake_;    // wakes the standby thread
  internal::WakeWord resign_;  // wakes the original loop thread
};

}  // namespace eventlog::inline v1::net
