#include "engine/maintenance/thinner.h"

#include <algorithm>

#include "engine/maintenance/expired_records.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

// If a key's newer record is removed and an older one is kept, lookups return the older one again.
// That is acceptable only in a topic that is configured for its queues.
bool CanThin(const TopicConfig& config) {
  return config.retention_ms != kUnlimited && config.cleanup_policy == CleanupPolicy::kDelete &&
         (!config.key_index || !config.retain_for_groups.empty());
}

}  // namespace

// A consumer group would skip a gap without an error, so even one that holds nothing counts.
int64_t Thinner::EndOfThinning(Partition* partition, const HeldTopic& topic, const Holds& holds,
                               const OffsetStore& offsets) const {
  const int32_t number = partition->name().identity.partition;
  if (environment_.shares->QueuesOf(topic.id, number).empty()) return 0;
  const absl::StatusOr<int64_t> expired =
      ExpiredBelow(partition, {.retention_ms = topic.config->retention_ms}, *environment_.time);
  int64_t end = std::min(expired.value_or(0), partition->last_stable_offset());
  if (end <= partition->log_start_offset()) return 0;
  for (const CommittedOffset& offset : offsets.CommittedIn(topic.name, number)) {
    end = std::min(end, offset.value.offset);
  }
  for (const Holder& holder : holds.Of(topic)) {
    if (environment_.shares->Find({holder.group, topic.id, number}) != nullptr) continue;
    end = std::min(end, holds.NextOf(holder.group, topic, number));
  }
  return end;
}

std::vector<OffsetRange> Thinner::UnfinishedJobs(const Partition& partition) const {
  const PartitionName& name = partition.name();
  std::vector<OffsetRange> all;
  for (const auto& queue : environment_.shares->QueuesOf(name.topic_id, name.identity.partition)) {
    MutexLock lock(&queue->mutex);
    for (const ShareRange& range : queue->records.Unfinished()) {
      all.push_back({range.begin, range.end});
    }
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.begin < b.begin; });
  std::vector<OffsetRange> joined;
  for (const OffsetRange& range : all) {
    if (joined.empty() || joined.back().end < range.begin) joined.push_back(range);
    joined.back().end = std::max(joined.back().end, range.end);
  }
  return joined;
}

void Thinner::StartIfDue(const OffsetStore& offsets) {
  std::erase_if(known_, [this](const auto& entry) {
    return environment_.topics->ById(entry.first.first) == nullptr;
  });
  const Holds holds(&offsets, environment_.shares);
  for (const auto& [name, topic] : environment_.topics->all()) {
    const TopicConfig config = topic->config();
    if (!CanThin(config)) continue;
    for (const auto& partition : topic->partitions()) {
      const int64_t end =
          EndOfThinning(partition.get(), {name, topic->id(), &config}, holds, offsets);
      if (end <= partition->log_start_offset()) continue;
      running_key_ = {topic->id(), partition->name().identity.partition};
      Known& known = known_[running_key_];
      if (environment_.time->NowMs() < known.retry_ms) continue;
      running_ = std::make_unique<Thinning>(partition, environment_.storage->files(), end,
                                            UnfinishedJobs(*partition), &known.counts);
      if (running_->FindWork()) return;
      running_.reset();
    }
  }
}

void Thinner::Step(int64_t max_bytes) {
  constexpr int64_t kPauseAfterErrorMs = 600'000;
  const absl::StatusOr<bool> done = running_->Step(max_bytes);
  if (!done.ok()) known_[running_key_].retry_ms = environment_.time->NowMs() + kPauseAfterErrorMs;
  if (done.value_or(true)) running_.reset();
}

}  // namespace eventlog::inline v1::internal
