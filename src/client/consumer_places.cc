// Saves a consumer's places, and restores them in a new consumer.
#include <algorithm>

#include "client/consumer_state.h"
#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal {

std::vector<ConsumerPlace> ConsumerState::Places() const {
  std::vector<ConsumerPlace> places;
  for (const auto& fetcher : fetchers_) {
    const TopicState& topic = *fetcher->topic();
    const PartitionFetcher::Origin& origin = fetcher->origin();
    places.push_back({{*topic.name(), fetcher->number()},
                      topic.id(),
                      fetcher->position(),
                      fetcher->position_epoch(),
                      fetcher->until(),
                      fetcher->paused(),
                      origin.start,
                      origin.is_sought,
                      origin.reported_end});
  }
  return places;
}

absl::Status ConsumerState::RestorePartitions(absl::Span<const ConsumerPlace> places) {
  Fetchers fetchers;
  GroupChange claims;
  for (const ConsumerPlace& place : places) {
    const auto topic = engine_->topics().Find(place.partition.topic, place.topic_id);
    const bool is_named =
        !subscribed() || std::ranges::count(options_.topics, place.partition.topic);
    if (!topic.ok() && !is_named) continue;
    EVENTLOG_RETURN_IF_ERROR(topic);
    EVENTLOG_RETURN_IF_ERROR((*topic)->FindPartition(place.partition.partition));
    claims.taken.push_back({place.partition, place.topic_id, place.start.value_or(-1)});
    fetchers.push_back(std::make_unique<PartitionFetcher>(*topic, place.partition.partition));
    fetchers.back()->SetIsolationLevel(options_.isolation_level);
  }
  if (!member_.follows()) Replace(std::move(fetchers));
  if (!member_.shares()) return absl::OkStatus();
  member_.membership()->SetOwnerChange(std::move(claims));
  return FollowGroup();
}

absl::Status ConsumerState::Restore(absl::Span<const ConsumerPlace> places) {
  EVENTLOG_RETURN_IF_ERROR(RestorePartitions(places));
  // A partition without a place was added while the consumer had no server.
  if (options_.group.empty()) {
    for (const auto& fetcher : fetchers_) fetcher->SetPosition(starts_.Resume(*fetcher, 0));
  }
  for (const ConsumerPlace& place : places) {
    const auto* const found = FindFetcher(place.partition);
    if (found == nullptr || (*found)->topic()->id() != place.topic_id) continue;
    PartitionFetcher* const fetcher = found->get();
    fetcher->RestorePosition(place.position, place.position_epoch);
    if (place.until.has_value()) fetcher->SetUntil(*place.until);
    fetcher->SetPaused(place.is_paused);
    fetcher->origin() = {place.start, place.is_sought, place.reported_end};
  }
  Watch();
  return absl::OkStatus();
}

void ConsumerState::CopySettings(absl::Span<const ConsumerPlace> places) {
  for (const ConsumerPlace& place : places) {
    const auto* const found = FindFetcher(place.partition);
    if (found == nullptr || (*found)->topic()->id() != place.topic_id) continue;
    PartitionFetcher* const fetcher = found->get();
    fetcher->SetPaused(place.is_paused);
    // A start at the latest offset would now skip the records that have arrived since the start.
    if (!place.start.has_value() || starts_.HasCommitted(*fetcher)) continue;
    fetcher->origin().start = place.start;
    fetcher->SetPosition(starts_.Resume(*fetcher, *place.start));
  }
  Watch();
}

}  // namespace eventlog::inline v1::internal
