#include "group/holds.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "catalog/topic_config.h"
#include "eventlog/status_macros.h"
#include "format/runner_notes.h"
#include "group/subscription.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::vector<TopicPartitionOffset>> NotesToHold(
    const HoldOptions& options, absl::Span<const TopicPartitionOffset> notes) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(options.group));
  std::map<std::string, TopicPartitionOffset> changes;
  for (const std::string& topic : options.topics) {
    const Subscription subscription({&topic, 1});
    EVENTLOG_RETURN_IF_ERROR(subscription.Check());
    const std::string note = std::string(kHoldsNote) + topic;
    changes[note] = {.topic = note,
                     .metadata = subscription.has_patterns() ? options.excluded_topic : ""};
  }
  for (const TopicPartitionOffset& note : notes) {
    const auto wanted = changes.find(note.topic);
    if (wanted != changes.end()) {
      if (wanted->second.metadata == note.metadata) changes.erase(wanted);
    } else if (!options.adds && note.topic.starts_with(kHoldsNote)) {
      changes[note.topic] = {.topic = note.topic, .offset = kDeletesNote};
    }
  }
  std::vector<TopicPartitionOffset> listed;
  listed.reserve(changes.size());
  for (auto& [note, change] : changes) listed.push_back(std::move(change));
  return listed;
}

std::vector<std::pair<std::string, std::string>> DeclaredQueues(const OffsetStore& offsets) {
  std::vector<std::pair<std::string, std::string>> queues;
  for (const CommittedOffset& note : offsets.Notes()) {
    const std::string& group = note.key.group;
    if (note.key.topic.starts_with(kHoldsNote) && offsets.Committed(group).empty() &&
        !offsets.Committed({group, std::string(kHealthNote), 0}).has_value()) {
      queues.emplace_back(group, note.key.topic.substr(kHoldsNote.size()));
    }
  }
  return queues;
}

bool HoldsTombstones(const TopicConfig& config) {
  return config.cleanup_policy != CleanupPolicy::kDelete &&
         config.max_compaction_lag_ms == kUnlimited;
}

Holds::Holds(const OffsetStore* offsets, const ShareGroups* shares)
    : offsets_(offsets), shares_(shares), notes_(offsets->Notes()) {
  std::erase_if(notes_, [](const auto& note) { return !note.key.topic.starts_with(kHoldsNote); });
}

std::vector<Holder> Holds::Of(const HeldTopic& topic) const {
  std::map<std::string, bool> groups;
  for (const std::string& group : topic.config->retain_for_groups) groups.emplace(group, true);
  if (groups.erase(std::string(kAllGroups)) > 0) {
    for (int32_t partition = 0; partition < topic.config->partitions; ++partition) {
      for (const CommittedOffset& offset : offsets_->CommittedIn(topic.name, partition)) {
        groups.emplace(offset.key.group, false);
      }
      for (const auto& queue : shares_->QueuesOf(topic.id, partition)) {
        groups.emplace(queue->key.group, false);
      }
    }
  }
  for (const CommittedOffset& note : notes_) {
    const std::string held = note.key.topic.substr(kHoldsNote.size());
    if (note.value.metadata != topic.name && Subscription({&held, 1}).Includes(topic.name)) {
      groups.emplace(note.key.group, false);
    }
  }
  std::vector<Holder> holders;
  holders.reserve(groups.size());
  for (const auto& [group, is_named] : groups) holders.push_back({group, is_named});
  return holders;
}

int64_t Holds::NextOf(const std::string& group, const HeldTopic& topic, int32_t partition) const {
  if (const std::optional<int64_t> start = shares_->StartOf({group, topic.id, partition})) {
    return *start;
  }
  const auto committed = offsets_->Committed({group, std::string(topic.name), partition});
  return committed.has_value() ? committed->offset : 0;
}

std::vector<HeldRecords> Holds::Count(const HeldTopic& topic,
                                      absl::Span<const Watermarks> partitions) const {
  const TopicConfig& config = *topic.config;
  const bool waits_for_all = config.retention_ms != kUnlimited || HoldsTombstones(config);
  const bool waits_for_named = waits_for_all || config.retention_bytes != kUnlimited;
  std::vector<HeldRecords> held;
  if (!waits_for_named) return held;
  for (const Holder& holder : Of(topic)) {
    if (!waits_for_all && !holder.is_named) continue;
    held.push_back({holder.group, std::string(topic.name)});
    for (int32_t number = 0; number < std::ssize(partitions); ++number) {
      const Watermarks& ends = partitions[static_cast<std::size_t>(number)];
      const int64_t next = std::max(NextOf(holder.group, topic, number), ends.log_start_offset);
      if (next >= ends.high_watermark) continue;
      held.back().count +=
          shares_->CountUnfinished({holder.group, topic.id, number}, next, ends.high_watermark);
    }
  }
  return held;
}

}  // namespace eventlog::inline v1::internal
