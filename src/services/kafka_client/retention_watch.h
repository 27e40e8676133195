// Detects two ways in which retention can delete mirrored records too early. The log may delete
// records before the mirror has copied them, and the cluster may delete records that the log still
// keeps.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/shared_log.h"
#include "eventlog/record.h"
#include "kafka_client/positions.h"

namespace eventlog::inline v1::kafka_client {

// One thread at a time may call the methods, except for Expiring and RemoteDeletions.
class RetentionWatch {
 public:
  explicit RetentionWatch(Log& log) : log_(log) {}

  void Refresh(const Positions& positions);
  // Called for each record that is being copied. Checks whether the cluster topic, whose retention
  // is `remote_retention`, would delete it while the log still keeps it.
  void CheckRemoteRetention(const Record& record, absl::Duration remote_retention);
  // Returns the partitions in which the log's retention may soon delete records that are not
  // mirrored yet, as of the last Refresh. Thread-safe.
  std::vector<TopicPartition> Expiring() const;
  // Returns, by topic, the warnings that CheckRemoteRetention has produced; see FindRemoteDeletion.
  // Thread-safe.
  std::map<std::string, std::string> RemoteDeletions() const;

 private:
  bool IsExpiring(const TopicPartition& partition, int64_t next);
  absl::StatusOr<absl::Duration> AgeOf(const TopicPartition& partition, int64_t offset);

  internal::SharedLog log_;
  mutable internal::Mutex mutex_;
  std::vector<TopicPartition> expiring_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> checked_topics_;  // topics that were already passed to FindRemoteDeletion
  std::map<std::string, std::string> remote_deletions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka_client
