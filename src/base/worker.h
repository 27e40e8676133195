// Runs a function repeatedly on a dedicated thread, and pauses after each call. One call is a
// "turn". Other threads can make a catch-up request, and wait until the function has done all work
// that existed at the time of the request.
#pragma once

#include <cstdint>
#include <functional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

// Thread-safe. If Start is not called, there is no thread, and the user of this class must call the
// turn function itself.
class Worker {
 public:
  enum class Outcome { kCaughtUp, kEnded, kTimedOut };

  explicit Worker(Clock* clock) : clock_(clock) {}
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Calls `turn` repeatedly until End. `turn` returns how long to pause afterwards. Call Join after
  // a successful Start. Returns ResourceExhausted if the thread cannot be created.
  absl::Status Start(ThreadName name, std::function<absl::Duration()> turn);

  // --- for callers that request a catch-up
  // Makes a catch-up request, and returns its number for HasServed and Await. Wakes the worker
  // thread if it is pausing between turns.
  int64_t Ask();
  bool HasServed(int64_t request);
  // Waits until the catch-up request is completed. `end` is a deadline on the monotonic clock.
  Outcome Await(int64_t request, absl::Duration end);

  // --- for the turn function
  // Marks all pending catch-up requests as in progress. Returns false, and does nothing, if no
  // request is pending or earlier ones are still in progress.
  bool BeginServing();
  bool is_serving();
  // Completes the catch-up requests that are in progress, if any.
  void FinishServing();
  // Returns the catch-up requests that are in progress to the pending state.
  void AbandonServing();

  // Stops the worker after the current turn. Interrupts the pause between turns and all calls of
  // Await.
  void End();
  bool has_ended();
  // Waits for the thread to exit, if it was started. `wake` must interrupt any blocking wait in the
  // turn function. Join calls `wake` repeatedly, because the turn may start to block just after a
  // call.
  void Join(absl::FunctionRef<void()> wake);

 private:
  void Pause(absl::Duration pause) EVENTLOG_LOCKS(mutex_);
  // Waits for a notification. Returns false if the deadline `end` has passed.
  bool WaitUntil(absl::Duration end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Clock* const clock_;
  Thread thread_;
  Mutex mutex_;
  CondVar changed_;
  int64_t asked_ ABSL_GUARDED_BY(mutex_) = 0;    // number of the latest request
  int64_t serving_ ABSL_GUARDED_BY(mutex_) = 0;  // latest request in progress; 0 if none
  int64_t served_ ABSL_GUARDED_BY(mutex_) = 0;
  bool hurry_ ABSL_GUARDED_BY(mutex_) = false;  // set by Ask to cut the pause short
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
  bool thread_ended_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
