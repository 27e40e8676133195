// Removes the remains of erased rows from a view's database, and tracks the retries.
#pragma once

#include <algorithm>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/backoff.h"
#include "eventlog/clock.h"
#include "eventlog/event_store/view_database.h"

namespace eventlog::inline v1::event_store_internal {

// Not thread-safe. Uses real time, like the projection.
class ViewPurger {
 public:
  explicit ViewPurger(ViewDatabase* database) : database_(database) {}

  // Call it outside a transaction.
  void Purge() {
    error_ = database_->Purge();
    if (error_.ok()) return backoff_.Reset();
    retry_ = Clock::System()->Monotonic() + backoff_.Next();
  }
  // Infinite unless the last Purge has failed.
  absl::Duration UntilRetry() const {
    if (error_.ok()) return absl::InfiniteDuration();
    return std::max(retry_ - Clock::System()->Monotonic(), absl::ZeroDuration());
  }
  const absl::Status& error() const { return error_; }

 private:
  ViewDatabase* const database_;
  internal::RetryBackoff backoff_{absl::Milliseconds(50), absl::Seconds(10)};
  absl::Duration retry_;
  absl::Status error_;
};

}  // namespace eventlog::inline v1::event_store_internal
