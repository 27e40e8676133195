// A store that retries the requests of a restore while the real store is unavailable.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "eventlog/clock.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::internal {

class RetryingStore final : public ObjectStore {
 public:
  // `warn` must be thread-safe. See StoreRestoreOptions::retry_period.
  RetryingStore(ObjectStore* store, Clock* clock, absl::Duration period,
                std::function<void(const std::string&)> warn)
      : store_(store), clock_(clock), period_(period), warn_(std::move(warn)) {}

  std::string location() const override { return store_->location(); }
  absl::Status PutIfAbsent(const std::string& name, std::string_view bytes) override
      EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<std::string> Get(const std::string& name, int64_t max_bytes) override
      EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder, const std::string& after,
                                                int64_t limit) override EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<std::vector<ListedObject>> ListWithSizes(const std::string& folder,
                                                          const std::string& after,
                                                          int64_t limit) override
      EVENTLOG_LOCKS(mutex_);
  absl::Status Delete(const std::string& name) override EVENTLOG_LOCKS(mutex_);

  // Whether a request has failed for another reason than the contents of the store.
  bool has_failed() const EVENTLOG_LOCKS(mutex_);

 private:
  absl::Status Retry(absl::FunctionRef<absl::Status()> request) EVENTLOG_LOCKS(mutex_);
  template <typename Result, typename Request>
  Result RetryFor(Request request) EVENTLOG_LOCKS(mutex_) {
    Result result;
    Retry([&] { return (result = request()).status(); }).IgnoreError();
    return result;
  }
  // Returns how long the request may still be retried.
  absl::Duration NoteResponse(const absl::Status& status, absl::Duration failing_since)
      EVENTLOG_LOCKS(mutex_);

  ObjectStore* const store_;
  Clock* const clock_;
  const absl::Duration period_;
  const std::function<void(const std::string&)> warn_;
  mutable Mutex mutex_;
  bool has_responded_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_failed_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Duration next_warning_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
