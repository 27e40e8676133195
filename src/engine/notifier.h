// Tells the observer and waiting threads what has happened in the log.
#pragma once

#include <atomic>
#include <functional>

#include "absl/time/time.h"
#include "base/event_queue.h"
#include "base/health.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "partition/partition_events.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Notifier {
 public:
  // Dispatch calls `on_rejected` after the journal has rejected records that a Producer may have
  // sent. The pointers must outlive this object.
  Notifier(Observer observer, const Health* health, Scheduler* scheduler,
           std::function<void()> on_rejected);

  EventQueue* events() { return &events_; }
  PartitionEvents* partition_events() { return &partition_events_; }
  // Returns the wait set for calls that block without holding a Call, such as a waiting Poll. It is
  // notified when the log closes or reopens, and when a topic or partition is added.
  WaitSet* sleepers() { return &sleepers_; }
  // Notified when the topics or the log's health change, so that the owner can inform its guests.
  WaitSet* guests() { return &guests_; }

  // Delivers pending events to the observer. Call it at the end of each public call and each
  // background task, with no lock held.
  void Dispatch();
  // Delivers an event to the observer. Call it with no lock held.
  void Report(EventQueue::Event event);
  // Delivers an event to the observer later, on the background thread or at the end of the next
  // call.
  void ReportSoon(EventQueue::Event event);
  // Makes Dispatch report the next poisoning. Call it when the log is healthy again.
  void ForgetPoisoning() { poisoning_reported_.store(false); }
  // Notifies sleepers() after `delay`. This makes a share consumer's ReadyFd readable when a
  // delayed job becomes due.
  void WakeSleepersIn(absl::Duration delay) { scheduler_->Schedule(wake_task_, delay); }

 private:
  const Health* const health_;
  Scheduler* const scheduler_;
  const std::function<void()> on_rejected_;
  const Scheduler::TaskId wake_task_;
  EventQueue events_;
  PartitionEvents partition_events_;
  Mutex mutex_;
  WaitSet sleepers_{&mutex_};
  WaitSet guests_{&mutex_};
  std::atomic<bool> poisoning_reported_{false};
};

}  // namespace eventlog::inline v1::internal
