// Tracks the offsets from which the clients of a test broker fetch. A Fetch request names no group,
// and clients send it on a different connection than their heartbeats. Only the client ID and host
// relate it to a group member, and several consumers may share both.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/time/time.h"
#include "eventlog/record.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class FetchPositions {
 public:
  explicit FetchPositions(TopicFinder* topics) : topics_(topics) {}

  // Returns the partitions that a Fetch request reads, with their offsets. Omits unknown topics.
  std::map<TopicPartition, int64_t> OffsetsOf(const Exchange& fetch) const;
  // Records a Fetch request. `now` is the time of any monotonic clock.
  void Note(const Exchange& fetch, absl::Duration now);
  void Disconnect(uint64_t connection) { readers_.erase(connection); }
  void Clear() { readers_.clear(); }

  // Returns the partitions that this client fetches, but on no connection from offset 0.
  std::set<TopicPartition> PastStart(const ClientIdentity& client) const;
  // Returns whether this client has fetched any partition since `since`.
  bool HasFetched(const ClientIdentity& client, absl::Duration since) const;
  // Returns the number of this client's connections that have fetched the partition since `since`.
  int32_t CountReaders(const ClientIdentity& client, const TopicPartition& partition,
                       absl::Duration since) const;

 private:
  struct Position {
    int64_t offset = 0;
    absl::Duration fetched_at = {};
  };
  struct Reader {
    ClientIdentity client = {};
    std::map<TopicPartition, Position> positions = {};
  };

  TopicFinder* const topics_;
  std::map<uint64_t, Reader> readers_;  // by connection
};

}  // namespace eventlog::inline v1::kafka
