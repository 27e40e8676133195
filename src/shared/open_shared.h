// Opens a log that several processes use. docs/architecture.md says how they work together.
#pragma once

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal::shared {

// How long the processes wait for each other, by the system's monotonic clock.
struct Times {
  // For an owner that gives no sign of life: until that is told, and Open gives up; and until calls
  // give up.
  absl::Duration tell_silence = absl::Seconds(5);
  absl::Duration give_up = absl::Seconds(30);
  // For a process that has just got the lock, until it listens.
  absl::Duration for_listener = absl::Milliseconds(300);
  // A new owner, for guests that have consumers and do not come back.
  absl::Duration for_guests = absl::Seconds(2);
  // Between two take-overs that fail.
  absl::Duration between_tries = absl::Seconds(1);
  // Between two looks of an idle guest, which close the files that the owner has deleted.
  absl::Duration between_looks = absl::Seconds(5);
  // Before this process takes the lock, so that one that stays for longer gets it.
  absl::Duration for_others = absl::ZeroDuration();
};

// As Log::Open with LogOptions::shared, which has the times above.
absl::StatusOr<Log> OpenShared(LogOptions options, const Times& times);

}  // namespace eventlog::inline v1::internal::shared
