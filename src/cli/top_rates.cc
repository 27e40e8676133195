#include "cli/top_rates.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace eventlog::inline v1::cli {
namespace {

double PerSecond(int64_t count, absl::Duration time) {
  return static_cast<double>(count) / absl::ToDoubleSeconds(time);
}

// Returns the group's position in `partition` as recorded in `sample`, or null if there is none.
const LogCounts::Position* FindPosition(const LogCounts& sample, const std::string& group,
                                        const TopicPartition& partition) {
  const auto positions = sample.groups.find(group);
  if (positions == sample.groups.end()) return nullptr;
  const auto position = positions->second.find(partition);
  return position == positions->second.end() ? nullptr : &position->second;
}

}  // namespace

void RateTracker::Add(LogCounts sample) {
  samples_.push_back(std::move(sample));
  while (samples_.size() > 2 && samples_.back().time - samples_[1].time >= kSpan) {
    samples_.pop_front();
  }
}

LogRates RateTracker::Rates() const {
  const LogCounts& before = samples_.front();
  const LogCounts& now = samples_.back();
  LogRates rates = {.may_have_gaps = now.may_have_gaps};
  for (const auto& [id, topic] : now.topics) {
    const auto was = before.topics.find(id);
    const int64_t appended =
        topic.appended - (was == before.topics.end() ? 0 : was->second.appended);
    // Clamp to zero: the end offsets decrease if the log is truncated.
    rates.topics.push_back({topic.name, topic.partitions, topic.records,
                            PerSecond(std::max<int64_t>(appended, 0), now.time - before.time)});
  }
  for (const auto& [group, positions] : now.groups) rates.groups.push_back(RatesOf(group));
  std::sort(rates.topics.begin(), rates.topics.end(), [](const auto& left, const auto& right) {
    return std::tie(right.appended_per_second, left.name) <
           std::tie(left.appended_per_second, right.name);
  });
  std::sort(rates.groups.begin(), rates.groups.end(), [](const auto& left, const auto& right) {
    return std::tie(right.behind, left.name) < std::tie(left.behind, right.name);
  });
  return rates;
}

LogRates::Group RateTracker::RatesOf(const std::string& group) const {
  const LogCounts& now = samples_.back();
  LogRates::Group rates = {.name = group};
  double gained_per_second = 0;  // rate at which the lag decreases
  for (const auto& [partition, position] : now.groups.at(group)) {
    rates.behind += position.behind;
    for (const LogCounts& sample : samples_) {
      const LogCounts::Position* const was = FindPosition(sample, group, partition);
      if (was == nullptr) continue;
      if (was == &position) break;  // only the newest sample has this partition
      const absl::Duration time = now.time - sample.time;
      rates.done_per_second += PerSecond(position.done - was->done, time);
      gained_per_second += PerSecond(was->behind - position.behind, time);
      break;
    }
  }
  // The rate is negative if the group's offsets were reset to an earlier position. Report zero.
  rates.done_per_second = std::max(rates.done_per_second, 0.0);
  const auto behind = static_cast<double>(rates.behind);
  if (behind <= rates.done_per_second * absl::ToDoubleSeconds(kSpan)) {
    rates.left = absl::ZeroDuration();
  } else if (gained_per_second > 0) {
    rates.left = absl::Seconds(behind / gained_per_second);
  }
  return rates;
}

}  // namespace eventlog::inline v1::cli
