#include "cli/top_rates.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace eventlog::inline v1::cli {
namespace {

double PerSecond(int64_t count, absl::Duration time) {
  return static_cast<double>(count) / absl::ToDoubleSeconds(time);
}

// Null: the group had not begun with the partition.
const LogCounts::Position* FindPosition(const LogCounts& moment, const std::string& group,
                                        const TopicPartition& partition) {
  const auto positions = moment.groups.find(group);
  if (positions == moment.groups.end()) return nullptr;
  const auto position = positions->second.find(partition);
  return position == positions->second.end() ? nullptr : &position->second;
}

}  // namespace

void RecentMoments::Add(LogCounts moment) {
  moments_.push_back(std::move(moment));
  while (moments_.size() > 2 && moments_.back().time - moments_[1].time >= kSpan) {
    moments_.pop_front();
  }
}

LogRates RecentMoments::Rates() const {
  const LogCounts& before = moments_.front();
  const LogCounts& now = moments_.back();
  LogRates rates = {.may_have_gaps = now.may_have_gaps};
  for (const auto& [id, topic] : now.topics) {
    const auto was = before.topics.find(id);
    const int64_t appended =
        topic.appended - (was == before.topics.end() ? 0 : was->second.appended);
    // A log that was cut has less than before.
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

LogRates::Group RecentMoments::RatesOf(const std::string& group) const {
  const LogCounts& now = moments_.back();
  LogRates::Group rates = {.name = group};
  double gained_per_second = 0;  // by how much less it is behind
  for (const auto& [partition, position] : now.groups.at(group)) {
    rates.behind += position.behind;
    for (const LogCounts& moment : moments_) {
      const LogCounts::Position* const was = FindPosition(moment, group, partition);
      if (was == nullptr) continue;
      if (was == &position) break;  // it has just begun
      const absl::Duration time = now.time - moment.time;
      rates.done_per_second += PerSecond(position.done - was->done, time);
      gained_per_second += PerSecond(was->behind - position.behind, time);
      break;
    }
  }
  rates.done_per_second = std::max(rates.done_per_second, 0.0);  // it may have been reset
  const auto behind = static_cast<double>(rates.behind);
  if (behind <= rates.done_per_second * absl::ToDoubleSeconds(kSpan)) {
    rates.left = absl::ZeroDuration();
  } else if (gained_per_second > 0) {
    rates.left = absl::Seconds(behind / gained_per_second);
  }
  return rates;
}

}  // namespace eventlog::inline v1::cli
