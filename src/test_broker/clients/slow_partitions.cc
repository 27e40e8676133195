#include "test_broker/clients/slow_partitions.h"

#include <algorithm>

#include "eventlog/clock.h"

namespace eventlog::inline v1::kafka {

void SlowPartitions::Delay(uint64_t connection, const TopicPartition& partition,
                           absl::Duration delay) {
  due_[connection][partition] = Clock::System()->Monotonic() + delay;
}

std::vector<TopicPartition> SlowPartitions::Undelayed(uint64_t connection,
                                                      std::vector<TopicPartition> parts) const {
  const auto delayed = due_.find(connection);
  if (delayed == due_.end()) return parts;
  std::erase_if(parts, [&](const TopicPartition& part) { return delayed->second.contains(part); });
  return parts;
}

absl::Duration SlowPartitions::Withhold(uint64_t connection,
                                        const std::vector<TopicPartition>& parts,
                                        PartErrors* withheld) {
  absl::Duration first = absl::InfiniteDuration();
  const auto delayed = due_.find(connection);
  if (delayed == due_.end()) return first;
  const absl::Duration now = Clock::System()->Monotonic();
  for (const TopicPartition& part : parts) {
    const auto due = delayed->second.find(part);
    if (due == delayed->second.end()) continue;
    if (due->second <= now) {
      delayed->second.erase(due);
      continue;
    }
    withheld->emplace(part, ErrorCode::kNone);
    first = std::min(first, absl::Ceil(due->second - now, absl::Milliseconds(1)));
  }
  return first;
}

}  // namespace eventlog::inline v1::kafka
