// Finishes the asynchronous sends of all producers of one log. The send task waits until all
// records whose linger has expired are acknowledged or rejected, and reports the results to the
// producers. It runs on one thread at a time. The callbacks run after it, with no lock held. If the
// log has a background thread, the task has a thread of its own, so that it never waits for
// maintenance.
//
// Lock order: run_mutex_, mutex_, then the locks of a SendQueue, then a producer's lock, then
// ready_mutex_.
//
// By default, the task runs immediately. If the topic has a linger time, it runs when that time
// expires, when a batch is full, or when Flush is called.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/send/guest_sends.h"
#include "engine/send/send_queue.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Sender {
 public:
  explicit Sender(const SenderEnvironment& environment);

  // Starts the send task's thread, if it needs one and has none. Fails like Scheduler::Start.
  absl::Status Start();
  // Stops that thread, like Scheduler::Stop.
  void Stop();
  // Runs the send task on this thread if it is due and has a thread of its own.
  void RunDue(absl::Duration budget);
  // Runs `work` while the send task is not running.
  void RunAlone(absl::FunctionRef<void()> work) EVENTLOG_LOCKS(run_mutex_);

  GuestSends* guest_sends() { return &guest_sends_; }

  // Schedules the send task for a newly queued record.
  void OnQueued(SendQueue* queue, const SendQueue::Queued& queued);
  // Schedules the send task for a record that was added to guest_sends().
  void OnQueuedAsGuest(absl::Duration linger);
  // Makes all queued records due immediately, regardless of linger.
  void ScheduleAll();

  // Runs the send task on this thread, and then the callbacks of the records whose results are
  // known.
  void RunNow() { scheduler_->RunNow(task_); }
  // Whether the send task is due now.
  bool is_scheduled() const { return scheduled_.load(); }

  // Runs the send task until every queued record has a result. No more records may be queued
  // during the call.
  void RunToEnd() EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  // Reports the error `why` for all records that are not yet acknowledged or rejected. Call it
  // inside RunAlone.
  void FailAll(const absl::Status& why) EVENTLOG_LOCKS(mutex_);

  // Fails the sink's pending records with `why`. Call it before the sink is destroyed.
  void Disown(const SendSink* sink, const absl::Status& why) EVENTLOG_LOCKS(mutex_);

  // Registers a sink that has callbacks to run.
  void AddReady(std::shared_ptr<SendSink> sink);
  // Runs the callbacks of all sinks that were added, on this thread.
  void Deliver();
  // Like Deliver, and then waits until other threads have finished their callbacks. Must not be
  // called inside a callback.
  void DeliverAll();

 private:
  // The send task.
  void Run() EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  void Collect(const std::vector<std::shared_ptr<SendQueue>>& queues, absl::Duration now, bool all,
               std::vector<PendingAppend>* due);
  void WriteClosedWhileIdle(absl::Span<const PendingAppend> appends) const;
  std::vector<std::shared_ptr<SendQueue>> Queues() EVENTLOG_LOCKS(mutex_);
  void DelistEmpty() EVENTLOG_LOCKS(mutex_);
  void ScheduleNow();

  const SenderEnvironment environment_;
  const std::unique_ptr<Scheduler> own_scheduler_;  // null if callers run the log's tasks
  Scheduler* const scheduler_;                      // that one, or the log's
  const Scheduler::TaskId task_;
  Mutex start_mutex_;
  bool is_started_ ABSL_GUARDED_BY(start_mutex_) = false;
  Mutex run_mutex_;
  std::size_t first_queue_ = 0;  // where the next run begins, so that the queues take turns
  GuestSends guest_sends_;
  std::atomic<bool> scheduled_{false};  // the send task is due and has not begun
  std::atomic<bool> all_due_{false};

  Mutex mutex_;
  std::vector<std::shared_ptr<SendQueue>> queues_ ABSL_GUARDED_BY(mutex_);  // the non-empty queues

  Mutex ready_mutex_;
  CondVar delivered_;
  std::deque<std::shared_ptr<SendSink>> ready_ ABSL_GUARDED_BY(ready_mutex_);
  int delivering_ ABSL_GUARDED_BY(ready_mutex_) = 0;
};

}  // namespace eventlog::inline v1::internal
