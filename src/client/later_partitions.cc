#include "client/later_partitions.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "client/losses.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "format/offset_commit.h"
#include "group/subscription.h"

namespace eventlog::inline v1::internal {
namespace {

std::string JoinedNoteOf(const std::string& name) { return std::string(kJoinedNote) + name; }

std::optional<OffsetCommitValue> FindJoined(Engine* engine, const std::string& group,
                                            const std::string& name) {
  return engine->offsets()->Committed({group, JoinedNoteOf(name), 0});
}

}  // namespace

void NoteSubscription(Engine* engine, const ConsumerOptions& options) {
  if (options.group.empty() || !ReportsLosses(options.auto_offset_reset)) return;
  std::vector<TopicPartitionOffset> notes;
  for (const std::string& name : options.topics) {
    const Subscription subscription({&name, 1});
    const bool can_skip = subscription.has_patterns() || StartsAtLatest(options.auto_offset_reset);
    if (!can_skip || FindJoined(engine, options.group, name).has_value()) continue;
    auto topics = engine->topics().Matching(subscription);
    if (subscription.has_patterns()) {
      notes.push_back({JoinedNoteOf(name)});
    } else if (const auto named = engine->topics().Find(name); named.ok()) {
      topics.push_back(*named);
    }
    for (const auto& topic : topics) {
      if (FindJoined(engine, options.group, *topic->name()).has_value()) continue;
      notes.push_back(
          {JoinedNoteOf(*topic->name()), 0, static_cast<int64_t>(topic->partitions().size())});
    }
  }
  if (notes.empty()) return;
  engine->Mutate([&](auto& mutations) { return mutations.ChangeNotes(options.group, notes); })
      .IgnoreError();
}

bool IsLaterPartition(Engine* engine, const ConsumerOptions& options, const std::string& topic,
                      int32_t partition) {
  if (options.group.empty() || !ReportsLosses(options.auto_offset_reset)) return false;
  if (const auto joined = FindJoined(engine, options.group, topic)) {
    return partition >= joined->offset;
  }
  return std::any_of(options.topics.begin(), options.topics.end(), [&](const std::string& name) {
    return Subscription({&name, 1}).MatchesPattern(topic) &&
           FindJoined(engine, options.group, name).has_value();
  });
}

}  // namespace eventlog::inline v1::internal
