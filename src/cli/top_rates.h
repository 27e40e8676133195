// Computes append rates and consumption rates from samples of a log's offsets.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::cli {

// A sample of a log's offsets at one point in time.
struct LogCounts {
  struct Topic {
    std::string name = {};
    int32_t partitions = 0;
    int64_t records = 0;   // sum of (high watermark - log start offset) over all partitions
    int64_t appended = 0;  // sum of the high watermarks of all partitions
  };
  // The progress of a group in one partition: the number of offsets that it has processed, and its
  // lag.
  struct Position {
    int64_t done = 0;
    int64_t behind = 0;
  };
  absl::Duration time = {};                  // when the sample was taken (monotonic clock)
  std::map<std::string, Topic> topics = {};  // keyed by topic ID
  // The progress of each consumer group and work queue, keyed by its name and then by partition.
  std::map<std::string, std::map<TopicPartition, Position>> groups = {};
  // Whether some offsets may have no data record, because of compaction or transaction markers.
  bool may_have_gaps = false;
};

struct LogRates {
  struct Topic {
    std::string name = {};
    int32_t partitions = 0;
    int64_t records = 0;
    double appended_per_second = 0;
  };
  struct Group {
    std::string name = {};
    int64_t behind = 0;
    double done_per_second = 0;
    // Estimated time until the group catches up at the current rates, or nullopt if it never will.
    // Zero if the group can process its lag within kSpan, because that much lag is normal between
    // two offset commits.
    std::optional<absl::Duration> left = {};
  };
  std::vector<Topic> topics = {};  // sorted by append rate, highest first
  std::vector<Group> groups = {};  // sorted by lag, highest first
  bool may_have_gaps = false;      // see LogCounts::may_have_gaps
};

class RateTracker {
 public:
  // The period over which rates are averaged. Kafka clients commit their offsets every five
  // seconds, so over a shorter period they would appear stalled.
  static constexpr absl::Duration kSpan = absl::Seconds(10);

  // Adds a sample, which must be newer than all previous ones.
  void Add(LogCounts sample);
  // Returns the average rates over the last kSpan. If the two newest samples are further apart than
  // kSpan, averages between those two. Requires at least two samples.
  LogRates Rates() const;

 private:
  LogRates::Group RatesOf(const std::string& group) const;

  std::deque<LogCounts> samples_;
};

}  // namespace eventlog::inline v1::cli
