// Checks the times that the library exchanges with the kernel. The library's timespec is larger
// than that of this project's Abseil, so a conversion by Abseil corrupts them.
#include <sys/stat.h>

#include <iostream>

#include "absl/time/clock.h"
#include "eventlog/clock.h"
#include "io/local_socket.h"
#include "io/poller.h"
#include "os/posix/file_calls.h"

namespace eventlog::inline v1::internal {
namespace {

bool TimerExpires() {
  absl::StatusOr<Poller> poller = Poller::Create();
  if (!poller.ok()) return false;
  poller->SetTimer(absl::Milliseconds(1));
  absl::SleepFor(absl::Milliseconds(100));
  return poller->Wait(/*blocks=*/false) == Poller::Ids{Poller::kTimerId};
}

bool WaitLastsUntilTimeout() {
  constexpr absl::Duration kTimeout = absl::Milliseconds(200);
  const absl::Duration begun = Clock::System()->Monotonic();
  WaitForAny({}, kTimeout);
  return Clock::System()->Monotonic() - begun >= kTimeout;
}

bool ModificationTimeIsExact() {
  struct stat status = {};
  status.st_mtim.tv_sec = 2'208'988'800;
  status.st_mtim.tv_nsec = 5;
  return ModificationTime(status) ==
         absl::FromCivil(absl::CivilYear(2040), absl::UTCTimeZone()) + absl::Nanoseconds(5);
}

int Main() {
  int failures = 0;
  const auto report = [&failures](const char* fact, bool holds) {
    std::cout << fact << (holds ? ": OK" : ": FAILED") << std::endl;
    if (!holds) ++failures;
  };
  report("a poller's timer expires", TimerExpires());
  report("a modification time in 2040 is exact", ModificationTimeIsExact());
  report("a wait for descriptors lasts until its timeout", WaitLastsUntilTimeout());
  return failures == 0 ? 0 : 1;
}

}  // namespace
}  // namespace eventlog::inline v1::internal

int main() { return eventlog::internal::Main(); }
