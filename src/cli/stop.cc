#include "cli/stop.h"

#include <signal.h>

#include <atomic>

#include "absl/time/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

// Atomics, because a signal handler must not take a lock.
std::atomic<bool> stop_requested{false};
std::atomic<bool> stop_requested_here{false};
static_assert(std::atomic<bool>::is_always_lock_free);

void RequestStop(int, siginfo_t* info, void*) {
  stop_requested = true;
  if (info->si_code != SI_KERNEL) stop_requested_here = true;
}

}  // namespace

void StopOnSignals() {
  struct sigaction action = {};
  action.sa_sigaction = RequestStop;
  action.sa_flags = SA_SIGINFO;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

bool StopRequested() { return stop_requested; }

bool StopRequestedHere() { return stop_requested_here; }

absl::Status WaitForStop(Output* output, absl::FunctionRef<absl::Status()> health_check) {
  constexpr absl::Duration kCheckInterval = absl::Milliseconds(50);
  while (!StopRequested()) {
    EVENTLOG_RETURN_IF_ERROR(output->Flush());
    EVENTLOG_RETURN_IF_ERROR(health_check());
    absl::SleepFor(kCheckInterval);
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::cli
