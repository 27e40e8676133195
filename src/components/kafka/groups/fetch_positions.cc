#include "kafka/groups/fetch_positions.h"

#include "kafka/protocol/data_messages.h"

namespace eventlog::inline v1::kafka {

std::map<TopicPartition, int64_t> FetchPositions::OffsetsOf(const Exchange& fetch) const {
  std::map<TopicPartition, int64_t> offsets;
  FetchRequest request;
  if (!fetch.Decode(&request)) return offsets;
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->Find(topic);
    for (const auto& partition : topic.partitions) {
      if (found.Check(partition.index) != ErrorCode::kNone) continue;
      offsets[{*found.topic->name(), partition.index}] = partition.fetch_offset;
    }
  }
  return offsets;
}

void FetchPositions::Note(const Exchange& fetch, absl::Duration now) {
  Reader& reader = readers_[fetch.peer().connection];
  reader.client = fetch.client();
  for (const auto& [partition, offset] : OffsetsOf(fetch)) {
    reader.positions[partition] = {offset, now};
  }
}

std::set<TopicPartition> FetchPositions::PastStart(const ClientIdentity& client) const {
  std::set<TopicPartition> past_start;
  std::set<TopicPartition> at_start;
  for (const auto& [connection, reader] : readers_) {
    if (reader.client != client) continue;
    for (const auto& [partition, position] : reader.positions) {
      (position.offset > 0 ? past_start : at_start).insert(partition);
    }
  }
  for (const TopicPartition& partition : at_start) past_start.erase(partition);
  return past_start;
}

bool FetchPositions::HasFetched(const ClientIdentity& client, absl::Duration since) const {
  for (const auto& [connection, reader] : readers_) {
    if (reader.client != client) continue;
    for (const auto& [partition, position] : reader.positions) {
      if (position.fetched_at >= since) return true;
    }
  }
  return false;
}

int32_t FetchPositions::CountReaders(const ClientIdentity& client, const TopicPartition& partition,
                                     absl::Duration since) const {
  int32_t count = 0;
  for (const auto& [connection, reader] : readers_) {
    const auto found = reader.positions.find(partition);
    if (reader.client != client || found == reader.positions.end()) continue;
    if (found->second.fetched_at >= since) ++count;
  }
  return count;
}

}  // namespace eventlog::inline v1::kafka
