#include "multiprocess/owner/mailbox_spinner.h"

#include <algorithm>

#include "base/monotonic.h"
#include "base/process.h"
#include "base/spin_pause.h"

namespace eventlog::inline v1::internal::multiprocess {

// At least one, because a guest may run on a CPU that this process is not allowed to use.
int MailboxSpinner::MaxMailboxes() {
  if (CurrentCpu() < 0) return 0;  // a guest could not avoid spinning on the owner's CPU
  return std::max(UsableCpus() - 1, 1);
}

void MailboxSpinner::Add(const std::shared_ptr<ServedLine>& line, int64_t spin_ns) {
  if (*room_ == 0 || !line->OpenMailbox()) return;
  --*room_;
  open_.push_back({line, spin_ns});
}

int64_t MailboxSpinner::Spin() {
  constexpr int kChecksPerClockRead = 8;
  now_ns_ = MonotonicNs();
  int64_t until_ns = INT64_MAX;
  for (OpenMailbox& each : open_) {
    if (each.until_ns == 0) each.until_ns = now_ns_ + each.spin_ns;
    until_ns = std::min(until_ns, each.until_ns);
  }
  for (; now_ns_ < until_ns; now_ns_ = MonotonicNs()) {
    for (int check = 0; check < kChecksPerClockRead; ++check) {
      for (const OpenMailbox& each : open_) {
        if (each.line->has_mail()) return now_ns_;
      }
      SpinPause();
    }
  }
  return now_ns_;
}

void MailboxSpinner::Collect(
    bool all, absl::FunctionRef<void(const std::shared_ptr<ServedLine>&, bool)> on_closed) {
  std::erase_if(open_, [&](const OpenMailbox& each) {
    const bool has_expired = each.until_ns != 0 && each.until_ns <= now_ns_;
    if (!all && !has_expired && !each.line->has_mail()) return false;
    ++*room_;
    on_closed(each.line, each.line->CloseMailbox(has_expired));
    return true;
  });
}

}  // namespace eventlog::inline v1::internal::multiprocess
