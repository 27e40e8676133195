// How fast a log gets records, and how fast its groups read them: told by what the log had at two
// moments.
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

// What a log has at one moment.
struct LogCounts {
  struct Topic {
    std::string name = {};
    int32_t partitions = 0;
    int64_t records = 0;   // offsets between log start and end
    int64_t appended = 0;  // offsets up to the end
  };
  // Of a group in one partition.
  struct Position {
    int64_t done = 0;
    int64_t behind = 0;
  };
  absl::Duration time = {};                                               // of the monotonic clock
  std::map<std::string, Topic> topics = {};                               // by their ids
  std::map<std::string, std::map<TopicPartition, Position>> groups = {};  // work queues too
  bool may_have_gaps = false;  // some topic has offsets without a record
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
    // Until it has caught up, if all goes on as it does. nullopt: it never will. Zero: it is behind
    // by no more than it does in kSpan, as every group is between two commits.
    std::optional<absl::Duration> left = {};
  };
  std::vector<Topic> topics = {};  // the busiest first
  std::vector<Group> groups = {};  // those first that are furthest behind
  bool may_have_gaps = false;      // as in LogCounts
};

class RecentMoments {
 public:
  // Kafka's clients commit every five seconds. In a shorter time they would seem to stand still.
  static constexpr absl::Duration kSpan = absl::Seconds(10);

  // Later than those before.
  void Add(LogCounts moment);
  // The mean rates of the last kSpan, or since the last moment but one if that is longer. There
  // must be two moments.
  LogRates Rates() const;

 private:
  LogRates::Group RatesOf(const std::string& group) const;

  std::deque<LogCounts> moments_;
};

}  // namespace eventlog::inline v1::cli
