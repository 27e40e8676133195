// Counts the storage errors of a log for its metrics, and reports them to its observer at a
// bounded rate.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/event_queue.h"
#include "base/mutex.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

// Thread-safe. All methods may be called under any lock of the log.
class StorageErrors {
 public:
  enum class Kind { kDiskFull, kCorruption, kIo };

  // Within one interval each distinct message is reported once, and at most kMaxReports messages
  // are reported for each kind. The next report states how many errors were suppressed.
  static constexpr absl::Duration kReportInterval = absl::Minutes(1);
  static constexpr std::size_t kMaxReports = 10;

  // Both arguments must outlive this object.
  StorageErrors(Clock* clock, EventQueue* events) : clock_(clock), events_(events) {}

  // Counts and reports `status`, the result of a file system call, if it indicates a storage
  // failure. Errors that occur in normal operation, such as NotFound, are ignored.
  void RecordFileError(const absl::Status& status) EVENTLOG_LOCKS(mutex_);
  // Counts and reports `status`, the result of reading a partition, if it is DataLoss. Other errors
  // are ignored, because they have already been passed to RecordFileError.
  void RecordCorruption(const absl::Status& status, std::string_view topic, int32_t partition)
      EVENTLOG_LOCKS(mutex_);

  // The number of errors since construction, including suppressed ones.
  int64_t count(Kind kind) const;

 private:
  struct Counter {
    int64_t total = 0;
    int64_t suppressed = 0;                                   // errors since the last report
    absl::Duration interval_end = -absl::InfiniteDuration();  // on the monotonic clock
    std::vector<std::string> reported = {};                   // in the current interval
  };

  void Record(Kind kind, EventQueue::Event event) EVENTLOG_LOCKS(mutex_);

  Clock* const clock_;
  EventQueue* const events_;
  mutable Mutex mutex_;
  std::array<Counter, 3> counters_ ABSL_GUARDED_BY(mutex_);  // indexed by Kind
};

}  // namespace eventlog::inline v1::internal
