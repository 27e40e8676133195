// Opens a log that several processes share. See docs/architecture.md for how they cooperate.
#pragma once

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal::multiprocess {

// Timeouts and intervals of a shared log, measured with the system's monotonic clock.
struct Times {
  // When the owner has been unresponsive for this long, the observer is notified and Open fails.
  absl::Duration report_unresponsive = absl::Seconds(5);
  // A call fails when its owner has neither responded nor confirmed that it is executing the call
  // for this long.
  absl::Duration give_up = absl::Seconds(30);
  // How long to wait for a process that has just acquired the lock to start listening.
  absl::Duration for_listener = absl::Milliseconds(300);
  // How long a new owner waits for guests with consumers to reconnect.
  absl::Duration for_guests = absl::Seconds(2);
  // Delay between failed failover attempts.
  absl::Duration between_tries = absl::Seconds(1);
  // Interval at which each process checks that the log's directory and socket still exist, and a
  // guest closes idle connections and the segment files that the owner has deleted.
  absl::Duration check_interval = absl::Seconds(2);
  // How long this process waits before it tries to acquire the lock. A delay lets longer-lived
  // processes become the owner instead.
  absl::Duration for_others = absl::ZeroDuration();
};

// Like Log::Open with LogOptions::shared, but with custom timeouts instead of the defaults above.
absl::StatusOr<Log> OpenShared(LogOptions options, const Times& times);

}  // namespace eventlog::inline v1::internal::multiprocess
