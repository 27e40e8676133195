// Tracks the offsets from which the clients of a test broker fetch. A Fetch request names no group,
// and clients send it on a different connection than their heartbeats. Only the client ID and host
// relate it to a group member, and several consumers may share both.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "eventlog/record.h"
#include "kafka/request/brokers.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. All times are those of one monotonic clock.
class FetchPositions {
 public:
  // The members of one client that subscribe to a topic and may still use their offsets from
  // before a reset.
  struct StaleMembers {
    std::set<std::string> groups = {};
    int32_t partitions = 0;             // that the topic had before the reset
    absl::Duration rebalanced_at = {};  // the latest time
    bool has_current_member = false;    // the client also has a member that is not stale
  };

  FetchPositions(TopicFinder* topics, const Brokers* brokers)
      : topics_(topics), brokers_(brokers) {}

  // Records a Fetch request that the broker serves.
  void Note(const Exchange& fetch, absl::Duration now);
  // Records that a consumer of this client no longer reads the partition.
  void NoteReleased(const ClientIdentity& client, const TopicPartition& partition,
                    absl::Duration now);
  void Disconnect(uint64_t connection);
  // Makes all positions old.
  void Reset();

  // Returns whether the request may come from one of the stale members of its client, which are
  // listed by topic.
  bool MayBeStale(const Exchange& fetch, const std::map<std::string, StaleMembers>& stale) const;
  // Returns the number of this client's connections that have fetched the partition since `since`.
  int32_t CountReaders(const ClientIdentity& client, const TopicPartition& partition,
                       absl::Duration since) const;

 private:
  struct Position {
    int64_t offset = 0;
    absl::Duration fetched_at = {};
    absl::Duration released_at = -absl::InfiniteDuration();
    int32_t resets = 0;  // since it was fetched

    bool is_old() const { return resets > 0; }
    // Between two resets, its consumer may have returned to offset 0 without being served.
    bool is_advanced() const { return offset > 0 && resets == 1; }
  };
  struct Reader {
    ClientIdentity client = {};
    int32_t broker = 0;
    bool is_connected = true;
    std::map<TopicPartition, Position> positions = {};
  };
  // What one partition of a request reveals about the sender, from the weakest to the strongest.
  enum class Evidence { kNone, kMayContinue, kHasRestarted };

  // Returns the partitions that a Fetch request reads, with their offsets. Omits unknown topics.
  std::map<TopicPartition, int64_t> OffsetsOf(const Exchange& fetch) const;
  Evidence Examine(const Exchange& fetch, const TopicPartition& partition, int64_t offset,
                   const StaleMembers& stale) const;

  TopicFinder* const topics_;
  const Brokers* const brokers_;
  std::map<uint64_t, Reader> readers_;  // by connection
};

}  // namespace eventlog::inline v1::kafka
