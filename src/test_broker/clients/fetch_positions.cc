#include "test_broker/clients/fetch_positions.h"

#include <algorithm>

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
  reader.broker = brokers_->ReachedBy(fetch.peer());
  for (const auto& [partition, offset] : OffsetsOf(fetch)) {
    reader.positions[partition] = {offset, now};
  }
}

void FetchPositions::NoteReleased(const ClientIdentity& client, const TopicPartition& partition,
                                  absl::Duration now) {
  for (auto& [connection, reader] : readers_) {
    const auto found = reader.positions.find(partition);
    if (reader.client == client && found != reader.positions.end()) found->second.released_at = now;
  }
}

void FetchPositions::Disconnect(uint64_t connection) {
  const auto reader = readers_.find(connection);
  if (reader == readers_.end()) return;
  // An old position still describes the consumer if that reconnects.
  reader->second.is_connected = false;
  std::erase_if(reader->second.positions, [](const auto& each) { return !each.second.is_old(); });
  if (reader->second.positions.empty()) readers_.erase(reader);
}

void FetchPositions::Reset() {
  std::erase_if(readers_, [](const auto& each) { return !each.second.is_connected; });
  for (auto& [connection, reader] : readers_) {
    for (auto& [partition, position] : reader.positions) ++position.resets;
  }
}

bool FetchPositions::MayBeStale(const Exchange& fetch,
                                const std::map<std::string, StaleMembers>& stale) const {
  Evidence strongest = Evidence::kNone;
  for (const auto& [partition, offset] : OffsetsOf(fetch)) {
    const auto members = stale.find(partition.topic);
    if (members == stale.end()) continue;
    strongest = std::max(strongest, Examine(fetch, partition, offset, members->second));
  }
  return strongest == Evidence::kMayContinue;
}

FetchPositions::Evidence FetchPositions::Examine(const Exchange& fetch,
                                                 const TopicPartition& partition, int64_t offset,
                                                 const StaleMembers& stale) const {
  std::size_t known = 0;     // old positions on the client's other connections
  std::size_t advanced = 0;  // those that are past offset 0
  std::size_t in_use = 0;    // those whose consumer has no reason to use another connection
  for (const auto& [connection, reader] : readers_) {
    const auto found = reader.positions.find(partition);
    if (reader.client != fetch.client() || found == reader.positions.end()) continue;
    const Position& position = found->second;
    if (connection == fetch.peer().connection) {
      if (!position.is_old()) return Evidence::kNone;
      // A stale member may seek too, to retry a record.
      const bool has_restarted = offset == 0 && position.is_advanced() && stale.has_current_member;
      return has_restarted ? Evidence::kHasRestarted : Evidence::kMayContinue;
    }
    if (!position.is_old() || position.fetched_at < stale.rebalanced_at) continue;
    ++known;
    if (position.is_advanced()) ++advanced;
    if (reader.is_connected && reader.broker == brokers_->ReachedBy(fetch.peer())) ++in_use;
  }
  if (partition.partition >= stale.partitions || in_use >= stale.groups.size())
    return Evidence::kNone;
  if (known == 0) return stale.has_current_member ? Evidence::kNone : Evidence::kMayContinue;
  return offset == 0 && advanced == known ? Evidence::kHasRestarted : Evidence::kMayContinue;
}

int32_t FetchPositions::CountReaders(const ClientIdentity& client, const TopicPartition& partition,
                                     absl::Duration since) const {
  int32_t count = 0;
  for (const auto& [connection, reader] : readers_) {
    const auto found = reader.positions.find(partition);
    if (reader.client != client || found == reader.positions.end()) continue;
    const Position& position = found->second;
    if (!position.is_old() && position.fetched_at >= std::max(since, position.released_at)) ++count;
  }
  return count;
}

}  // namespace eventlog::inline v1::kafka
