// Translates the committed offsets of a log's consumer groups to the corresponding offsets in the
// Kafka cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/shared_log.h"
#include "eventlog/record.h"
#include "kafka_client/group_client.h"
#include "kafka_client/positions.h"

namespace eventlog::inline v1::kafka_client {

// One thread at a time may call the methods, except for Skipped.
class MirroredGroups {
 public:
  // The offsets to commit to the cluster for one consumer group.
  struct Move {
    std::string group = {};
    std::vector<TopicPartitionOffset> offsets = {};
  };

  // `mirror` is the name of the mirror. `names` selects the groups to mirror; see
  // KafkaMirrorOptions::groups.
  MirroredGroups(Log& log, std::string mirror, std::vector<std::string> names);

  // Returns the group offsets that must be committed to the cluster. With `all`, also returns
  // unchanged offsets. Recommitting them keeps Kafka from expiring the offsets of inactive groups.
  std::vector<Move> FindMoves(GroupClient* client, const Positions& positions, bool all);
  // Records that the offsets of `group` cannot be committed to the cluster now, and why.
  void Skip(const std::string& group, std::string_view why);
  // Returns the lowest offset in `partition` that the mirror may still have to translate for any
  // group, or the maximum int64_t if no group reads the partition.
  int64_t NeededFrom(const TopicPartition& partition) const;

  // Returns the groups skipped since the last FindMoves, with the reasons. Thread-safe.
  std::map<std::string, std::string> Skipped() const;

 private:
  std::vector<std::string> Names() const;
  absl::StatusOr<Move> FindMove(GroupClient* client, const Positions& positions, bool all,
                                const std::string& group) const;

  mutable internal::SharedLog log_;
  const std::string mirror_;
  const std::vector<std::string> names_;
  mutable internal::Mutex mutex_;
  std::map<std::string, std::string> skipped_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka_client
