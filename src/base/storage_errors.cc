#include "base/storage_errors.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

void StorageErrors::RecordFileError(const absl::Status& status) {
  const std::string_view cause = ToStd(status.message());
  if (IsDiskFull(status)) {
    return Record(Kind::kDiskFull,
                  {.message = fmt::format("disk full: {}; free space or delete records", cause)});
  }
  const bool is_failure = absl::IsInternal(status) || IsRefusal(status);
  // kReadOnly is not an I/O error: a read-only log rejected the write without making a system call.
  if (!is_failure || ReasonOf(status) == ErrorReason::kReadOnly) return;
  Record(Kind::kIo, {.message = fmt::format("I/O error: {}", cause)});
}

void StorageErrors::RecordCorruption(const absl::Status& status, std::string_view topic,
                                     int32_t partition) {
  if (!absl::IsDataLoss(status)) return;
  Record(Kind::kCorruption,
         {.topic = std::string(topic),
          .partition = partition,
          .message = fmt::format("corruption in {}-{}: {}; run `eventlog verify`", topic, partition,
                                 ToStd(status.message()))});
}

int64_t StorageErrors::count(Kind kind) const {
  MutexLock lock(&mutex_);
  return counters_[static_cast<std::size_t>(kind)].total;
}

void StorageErrors::Record(Kind kind, EventQueue::Event event) {
  const absl::Duration now = clock_->Monotonic();
  int64_t suppressed = 0;
  {
    MutexLock lock(&mutex_);
    Counter& counter = counters_[static_cast<std::size_t>(kind)];
    ++counter.total;
    std::vector<std::string>& reported = counter.reported;
    if (now >= counter.interval_end) {
      counter.interval_end = now + kReportInterval;
      reported.clear();
    }
    const bool is_repeated =
        std::find(reported.begin(), reported.end(), event.message) != reported.end();
    if (is_repeated || reported.size() == kMaxReports) {
      ++counter.suppressed;
      return;
    }
    reported.push_back(event.message);
    suppressed = std::exchange(counter.suppressed, 0);
  }
  event.kind = LogEvent::Kind::kStorageError;
  if (suppressed > 0) event.message += fmt::format(" ({} similar errors suppressed)", suppressed);
  events_->Push(std::move(event));
}

}  // namespace eventlog::inline v1::internal
