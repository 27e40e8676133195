#include "engine/notifier.h"

#include <string>
#include <utility>

#include "base/text.h"

namespace eventlog::inline v1::internal {

Notifier::Notifier(Observer observer, const Health* health, Scheduler* scheduler,
                   std::function<void()> on_rejected)
    : health_(health),
      scheduler_(scheduler),
      on_rejected_(std::move(on_rejected)),
      wake_task_(scheduler->Add([this] { sleepers_.Notify(); }, Scheduler::Runs::kInAnyRole)),
      events_(std::move(observer)) {}

void Notifier::Dispatch() {
  if (health_->poisoned() && !poisoning_reported_.exchange(true)) {
    events_.Push({.kind = LogEvent::Kind::kPoisoned,
                  .message = std::string(ToStd(health_->Check().message()))});
    guests_.Notify();
  }
  events_.Deliver();
  std::atomic<bool>& rejected = partition_events_.refused;
  if (rejected.load(std::memory_order_relaxed) && rejected.exchange(false)) on_rejected_();
}

void Notifier::Report(EventQueue::Event event) {
  events_.Push(std::move(event));
  Dispatch();
}

void Notifier::ReportSoon(EventQueue::Event event) {
  events_.Push(std::move(event));
  WakeSleepersIn(absl::ZeroDuration());
}

}  // namespace eventlog::inline v1::internal
