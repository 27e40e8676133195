// The timeouts of the owner and its guests.
#pragma once

#include "absl/time/time.h"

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
  // How long a new owner waits for guests with consumers to reconnect, and how long the other
  // processes leave the lock to the successor of an owner that has stepped down.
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

}  // namespace eventlog::inline v1::internal::multiprocess
