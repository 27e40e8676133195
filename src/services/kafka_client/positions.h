// The persistent state of a mirror. The cluster stores it in a compacted topic, which is written in
// the same transactions as the records. "Remote" offsets are those in the cluster.
//
//   key                            value
//   log                            the ID of the log
//   next TOPIC PARTITION           see OffsetMapping: next, leader epoch, remote next, first,
//                                  topic ID
//   stretch TOPIC PARTITION FROM   an OffsetRange: remote offset, count
//   group TOPIC PARTITION GROUP    the remote offset that the mirror has committed for the group
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::kafka_client {

// Maps the offsets of one partition from the log to the cluster. They differ because transaction
// markers occupy offsets, and other producers may write to the cluster.
struct OffsetMapping {
  // Records whose offsets are consecutive in both the log and the cluster.
  struct OffsetRange {
    int64_t remote = 0;
    int64_t count = 0;
  };
  int64_t next = 0;           // the first offset that is not mirrored yet
  int32_t leader_epoch = -1;  // of the record before `next`
  std::string topic_id;
  int64_t remote_next = 0;                // remote offset after the last record
  int64_t first = 0;                      // lowest offset that can still be translated
  std::map<int64_t, OffsetRange> ranges;  // by their first offset in the log

  // Translates a log offset to a cluster offset. Returns the cluster offset of the first record at
  // or after `offset`, or of the next record to be mirrored if there is none. Returns nullopt if
  // the mapping for `offset` was discarded.
  std::optional<int64_t> Find(int64_t offset) const;
};

class Positions {
 public:
  // A record for the positions topic. A null value is a tombstone.
  using Change = std::pair<std::string, std::optional<std::string>>;

  // Updates this state from one record of the positions topic. Fails with DataLoss if the record is
  // malformed.
  absl::Status Read(std::string_view key, std::optional<std::string_view> value);

  // The following setters also queue records for the positions topic, which TakeChanges returns.
  void SetLog(std::string_view id);
  // Records that the log record at `offset` was written to the cluster at offset `remote`. Must be
  // called in offset order for each partition.
  void Add(const TopicPartition& partition, int64_t offset, int64_t remote);
  // Sets the next offset to mirror, after the Add calls for a partition. Discards the mapping of
  // offsets below `needed`.
  void SetNext(const TopicPartitionOffset& next, int64_t needed);
  void SetGroup(const std::string& group, const TopicPartition& partition, int64_t remote);
  std::vector<Change> TakeChanges() { return std::exchange(changes_, {}); }

  const std::string& log() const { return log_; }
  const std::map<TopicPartition, OffsetMapping>& mappings() const { return mappings_; }
  // Returns the cluster offset that the mirror last committed for this group and partition, or null
  // if there is none.
  const int64_t* FindGroup(const std::string& group, const TopicPartition& partition) const;

 private:
  std::string log_;
  std::map<TopicPartition, OffsetMapping> mappings_;
  std::map<std::pair<std::string, TopicPartition>, int64_t> groups_;
  std::vector<Change> changes_;
};

}  // namespace eventlog::inline v1::kafka_client
