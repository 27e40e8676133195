#include "multiprocess/guest/liveness_probe.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "multiprocess/guest/owner_connection.h"

namespace eventlog::inline v1::internal::multiprocess {

absl::Duration LivenessProbe::Tick() {
  const absl::Duration now = Clock::System()->Monotonic();
  silence_ += std::clamp(now - std::exchange(last_tick_, now), absl::Nanoseconds(1), 4 * kTick);
  if (probe_ == nullptr && silence_ >= kTick && now >= next_probe_) {
    next_probe_ = now + 2 * kTick;
    if (auto connected = ConnectToOwner(*place_); connected.ok()) probe_ = *std::move(connected);
  }
  if (probe_ == nullptr) return silence_;
  probe_->RejectDescriptors();
  probe_->Receive();
  if (const std::optional<std::string_view> message = probe_->Take()) {
    if (Greeting greeting; Decode(*message, &greeting)) greeter_ = greeting.owner;
    NoteLife();
  } else if (probe_->has_ended()) {
    probe_.reset();
  }
  return silence_;
}

void LivenessProbe::NoteLife() {
  probe_.reset();
  silence_ = absl::ZeroDuration();
  last_tick_ = absl::InfiniteDuration();
}

}  // namespace eventlog::inline v1::internal::multiprocess
