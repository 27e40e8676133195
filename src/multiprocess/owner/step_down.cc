#include "multiprocess/owner/step_down.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "engine/call.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr absl::Duration kMaxBackoff = absl::Seconds(30);

absl::Status Refusal(const absl::Status& why) {
  if (ReasonOf(why) == ErrorReason::kClosed) return why;  // the guest asks the next owner
  const bool may_pass = absl::IsUnavailable(why) || ReasonOf(why) == ErrorReason::kNotLeader;
  if (!may_pass) return Annotate(why, "the owner cannot step down");
  return MakeError(ErrorReason::kNotLeader,
                   fmt::format("the owner does not step down, because {}", ToStd(why.message())));
}

}  // namespace

absl::Status StepDown::Prepare(Gate* requests) {
  // A guest that has not reconnected to this owner yet would lose its groups at the next one.
  engine_->role().sharing()->AwaitGuests();
  MutexLock lock(&mutex_);
  if (prepared_ != nullptr) return ClosedError("the log");  // for another guest
  if (Clock::System()->Monotonic() < next_attempt_) return OwnCopy(why_not_);
  auto prepared = engine_->PrepareStepDown(requests, synced_);
  if (prepared.ok()) {
    prepared_ = *std::move(prepared);
    backoff_ = first_backoff_;
    return absl::OkStatus();
  }
  why_not_ = Refusal(prepared.status());
  if (absl::IsUnavailable(prepared.status())) {
    next_attempt_ = Clock::System()->Monotonic() + backoff_;
    backoff_ = std::min(2 * backoff_, kMaxBackoff);
  }
  return OwnCopy(why_not_);
}

std::unique_ptr<LogTailer> StepDown::TakePrepared() {
  MutexLock lock(&mutex_);
  return std::move(prepared_);
}

}  // namespace eventlog::inline v1::internal::multiprocess
