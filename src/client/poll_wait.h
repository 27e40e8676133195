// Blocking waits for polls, and the readiness descriptor for event loops.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "io/event_fd.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

// Waits until `has_updates` returns true or the monotonic clock reaches `deadline`. One of `sets`
// must be notified whenever `has_updates` may become true.
//
// May return early. If the log has no background thread, this function runs one due maintenance
// task, and returns when the next task is due. With a manual clock, it advances the clock to that
// time instead of sleeping, but not past the deadline.
void WaitForUpdates(Engine* engine, absl::Duration deadline, std::vector<WaitSet*> sets,
                    absl::FunctionRef<bool()> has_updates);

// The descriptor for event loops. It is readable when a Poll would return something.
struct Readiness {
  explicit Readiness(EventFd event_fd) : fd(event_fd.fd()), event(std::move(event_fd)) {}
  // Updates the descriptor's state. Call it after each poll.
  void Update(absl::FunctionRef<bool()> has_updates);

  const int fd;
  Event event;
  std::optional<WaitRegistration> registration;
};

}  // namespace eventlog::inline v1::internal
