#include "shared/silence_watch.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "shared/door.h"

namespace eventlog::inline v1::internal::shared {

absl::Duration SilenceWatch::Tick() {
  const absl::Duration now = Clock::System()->Monotonic();
  silence_ += std::clamp(now - std::exchange(last_tick_, now), absl::Nanoseconds(1), 4 * kTick);
  if (knock_ == nullptr && silence_ >= kTick && now >= next_knock_) {
    next_knock_ = now + 2 * kTick;
    if (auto knocked = Knock(*place_); knocked.ok()) knock_ = *std::move(knocked);
  }
  if (knock_ == nullptr) return silence_;
  knock_->Receive();
  if (knock_->Take().has_value()) {
    NoteLife();
  } else if (knock_->has_ended()) {
    knock_.reset();
  }
  return silence_;
}

void SilenceWatch::NoteLife() {
  knock_.reset();
  silence_ = absl::ZeroDuration();
  last_tick_ = absl::InfiniteDuration();
}

}  // namespace eventlog::inline v1::internal::shared
