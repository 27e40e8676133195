#include "continuous_backup/retrying_store.h"

#include <algorithm>

#include "base/no_cancellation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// A mistyped address must not look like an outage for minutes.
constexpr absl::Duration kFirstRetryPeriod = absl::Seconds(10);
constexpr absl::Duration kLongestRetryPause = absl::Seconds(5);
constexpr absl::Duration kRetryWarningInterval = absl::Seconds(30);

}  // namespace

bool RetryingStore::has_failed() const {
  MutexLock lock(&mutex_);
  return has_failed_;
}

absl::Duration RetryingStore::NoteResponse(const absl::Status& status,
                                           absl::Duration failing_since) {
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(&mutex_);
  if (status.ok() || absl::IsNotFound(status) || absl::IsAlreadyExists(status) ||
      absl::IsDataLoss(status)) {
    has_responded_ = true;
    return absl::ZeroDuration();
  }
  const absl::Duration left =
      failing_since + (has_responded_ ? period_ : std::min(period_, kFirstRetryPeriod)) - now;
  const bool is_transient = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  has_failed_ = has_failed_ || !is_transient || left <= absl::ZeroDuration();
  if (has_failed_) return absl::ZeroDuration();
  if (now >= next_warning_) {
    next_warning_ = now + kRetryWarningInterval;
    warn_(fmt::format("retrying for up to {}: {}",
                      absl::FormatDuration(absl::Ceil(left, absl::Seconds(1))),
                      std::string(status.message())));
  }
  return left;
}

absl::Status RetryingStore::Retry(absl::FunctionRef<absl::Status()> request) {
  const absl::Duration failing_since = clock_->Monotonic();  // a timeout counts too
  absl::Status status = request();
  for (absl::Duration pause = absl::Milliseconds(100);;
       pause = std::min(2 * pause, kLongestRetryPause)) {
    const absl::Duration wait = std::min(pause, NoteResponse(status, failing_since));
    if (wait <= absl::ZeroDuration()) return status;
    clock_->IsManual() ? clock_->AdvanceTo(clock_->Monotonic() + wait) : UncancellableSleep(wait);
    status = request();
  }
}

absl::Status RetryingStore::PutIfAbsent(const std::string& name, std::string_view bytes) {
  return Retry([&] { return store_->PutIfAbsent(name, bytes); });
}

absl::StatusOr<std::string> RetryingStore::Get(const std::string& name, int64_t max_bytes) {
  return RetryFor<absl::StatusOr<std::string>>([&] { return store_->Get(name, max_bytes); });
}

absl::StatusOr<std::vector<std::string>> RetryingStore::List(const std::string& folder,
                                                             const std::string& after,
                                                             int64_t limit) {
  return RetryFor<absl::StatusOr<std::vector<std::string>>>(
      [&] { return store_->List(folder, after, limit); });
}

absl::StatusOr<std::vector<ListedObject>> RetryingStore::ListWithSizes(const std::string& folder,
                                                                       const std::string& after,
                                                                       int64_t limit) {
  return RetryFor<absl::StatusOr<std::vector<ListedObject>>>(
      [&] { return store_->ListWithSizes(folder, after, limit); });
}

absl::Status RetryingStore::Delete(const std::string& name) {
  return Retry([&] { return store_->Delete(name); });
}

}  // namespace eventlog::inline v1::internal
