// Finishes the erasures of a store by their deadlines, and retries those that have failed. There is
// one for each store of an open log, which keeps it even after the last EventStore is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/backoff.h"
#include "base/mutex.h"
#include "event_store/store.h"
#include "eventlog/internal/deferred_work.h"

namespace eventlog::inline v1::event_store_internal {

// Thread-safe.
class ErasureTimer final : public internal::DeferredWork {
 public:
  explicit ErasureTimer(std::shared_ptr<Store> store) : store_(std::move(store)) {}

  // Gives a new store its timer. In a read-only log, that is never due.
  static void AttachTo(const std::shared_ptr<Store>& store);
  // Call it after this process may have begun an erasure that it has not finished.
  static void Update(const Store& store);
  // Returns why the timer's last attempt has failed.
  static absl::Status LastError(const Store& store);

  absl::Duration UntilDue() override;
  void Run() override;

 private:
  struct Retries {
    internal::RetryBackoff backoff{absl::Seconds(1), absl::Minutes(1)};
    int attempts = 0;
    absl::Duration next = {};  // on the monotonic clock
    absl::Status error = {};
  };

  const std::shared_ptr<Store> store_;
  internal::Mutex mutex_;
  std::optional<Retries> retries_ ABSL_GUARDED_BY(mutex_);  // set while the attempts fail
};

}  // namespace eventlog::inline v1::event_store_internal
