#include "multiprocess/guest/guest_line.h"

#include <algorithm>
#include <utility>

#include "base/monotonic.h"
#include "base/spin_pause.h"

namespace eventlog::inline v1::internal::multiprocess {

GuestLine::GuestLine(std::unique_ptr<Channel> channel, std::shared_ptr<SharedMemory> memory,
                     bool has_mailboxes, int64_t owner)
    : channel_(std::move(channel)),
      mailboxes_(has_mailboxes ? Mailboxes::In(*memory) : nullptr),
      page_(std::move(memory), has_mailboxes ? sizeof(Mailboxes) : 0),
      owner_(owner),
      last_used_ns_(MonotonicNs()) {}

std::optional<std::string_view> GuestLine::Send(const Request& request) {
  // Above this latency, a wakeup adds little, and spinning would waste much.
  constexpr int64_t kMaxLatencyNs = 200'000;
  page_.Prepare();
  type_ = request.index();
  auto& [backoff, latency_ns] = histories_[type_];
  // Never spin on the owner's CPU, because the owner could not run during the spin.
  const bool is_awaited =
      mailboxes_ != nullptr && mailboxes_->requests.IsOpenOnOtherCpu() && backoff.ShouldSpin();
  const bool spins = is_awaited && latency_ns < kMaxLatencyNs;
  if (spins) mailboxes_->responses.Open();
  const bool is_posted =
      channel_->PostOrSend(request, is_awaited ? &mailboxes_->requests : nullptr);
  last_used_ns_ = MonotonicNs();
  if (!spins) return std::nullopt;
  if (is_posted) SpinForResponse();
  if (!mailboxes_->responses.Close(&mail_)) return std::nullopt;
  return mail_;
}

void GuestLine::SpinForResponse() {
  constexpr int kChecksPerClockRead = 8;
  auto& [backoff, latency_ns] = histories_[type_];
  const int64_t limit_ns = std::max(kSpinNs, latency_ns + latency_ns / 2);
  latency_ns = 0;
  for (int checks = 1; !mailboxes_->responses.is_full() && latency_ns < limit_ns; ++checks) {
    SpinPause();
    if (checks % kChecksPerClockRead == 0) latency_ns = MonotonicNs() - last_used_ns_;
  }
  backoff.NoteSpin(/*got_message=*/latency_ns < limit_ns);
  // A spin through an fsync uses much CPU time for a small gain, so it requires an idle CPU.
  constexpr int64_t kPreemptedNs = 1'000'000;
  if (limit_ns > kSpinNs && MonotonicNs() - last_used_ns_ > kPreemptedNs) backoff.NotePreempted();
}

void GuestLine::NoteResponse() { histories_[type_].latency_ns = MonotonicNs() - last_used_ns_; }

}  // namespace eventlog::inline v1::internal::multiprocess
