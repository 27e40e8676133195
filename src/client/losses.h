// The error that tells a consumer what was deleted before it could read it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

// Whether a consumer reports deleted records once, and then continues after them.
inline bool ReportsLosses(AutoOffsetReset reset) {
  return reset == AutoOffsetReset::kStartAtEarliest || reset == AutoOffsetReset::kStartAtLatest;
}

// Whether a consumer skips deleted records without an error.
inline bool SkipsLosses(AutoOffsetReset reset) {
  return reset == AutoOffsetReset::kEarliest || reset == AutoOffsetReset::kLatest;
}

inline bool StartsAtLatest(AutoOffsetReset reset) {
  return reset == AutoOffsetReset::kLatest || reset == AutoOffsetReset::kStartAtLatest;
}

// Collects the losses of all partitions, so that one error reports them.
class Losses {
 public:
  // `end` is exclusive, and `next` is the offset at which the consumer continues.
  void AddRecords(const TopicPartition& partition, int64_t first, int64_t end);
  void AddTombstones(const TopicPartition& partition, std::string_view first, int64_t end,
                     int64_t next);
  // Returns OutOfRange (kBelowLogStart), or OK if nothing was added. `group` may be empty.
  absl::Status Report(std::string_view group) const;

 private:
  void Add(const std::string& range, int64_t next);

  std::string ranges_;
  int64_t count_ = 0;
  int64_t next_ = 0;  // of the first range
};

}  // namespace eventlog::inline v1::internal
