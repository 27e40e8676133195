// The partitions of an inbox that wait for the retry of a failing record.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/clock.h"
#include "eventlog/consumer.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::internal {

class PausedPartitions {
 public:
  PausedPartitions(Clock* clock, absl::Duration first_backoff)
      : clock_(clock), first_backoff_(first_backoff) {}

  // Pauses the record's partition, for twice as long as after its previous failure.
  absl::Status Pause(Consumer* reader, const RecordView& record, absl::Status error);
  // Resumes the partitions that are due. Returns the time until the next one is.
  absl::StatusOr<absl::Duration> ResumeDue(Consumer* reader);
  void MakeDue();
  // Forgets the failing record if `next` is past it.
  void NoteStored(const TopicPartitionOffset& next);
  void Clear() { retries_.clear(); }

  // Returns the error of one of the failing records, or OK.
  absl::Status error() const;
  std::vector<FailingRecord> records() const;

 private:
  struct Retry {
    FailingRecord record = {.tries = 0};
    absl::Status error = {};
    absl::Duration backoff = {};
    absl::Duration due = {};  // on the monotonic clock; infinite once the partition is resumed
  };

  Clock* const clock_;
  const absl::Duration first_backoff_;
  std::map<TopicPartition, Retry> retries_;
};

}  // namespace eventlog::inline v1::internal
