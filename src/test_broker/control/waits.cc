#include "test_broker/control/waits.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

absl::Duration RealTime() { return Clock::System()->Monotonic(); }

}  // namespace

void Waits::Add(WaitCondition condition, int64_t timeout_ms, net::HttpReply reply) {
  const absl::Duration deadline = RealTime() + absl::Milliseconds(timeout_ms);
  waits_.push_back({std::move(condition), timeout_ms, deadline, std::move(reply)});
  CheckWaits();
}

void Waits::CheckWaits() {
  const absl::Duration begun = RealTime();
  waits_.remove_if([](Wait& wait) { return TryComplete(&wait); });
  if (waits_.empty()) return;
  // Pause long enough that the checks take at most a tenth of the event loop's time.
  const absl::Duration pause = std::max(absl::Milliseconds(5), (RealTime() - begun) * 10);
  next_check_ = loop_->After(pause, [this] { CheckWaits(); });
}

bool Waits::TryComplete(Wait* wait) {
  const absl::StatusOr<bool> is_met = wait->condition.is_met();
  if (!is_met.ok()) {
    wait->reply(Refuse(is_met.status()));
  } else if (*is_met) {
    wait->reply(Done());
  } else if (RealTime() >= wait->deadline) {
    wait->reply(Refuse(408, wait->condition.explain(wait->timeout_ms)));
  } else {
    return false;
  }
  return true;
}

}  // namespace eventlog::inline v1::kafka
