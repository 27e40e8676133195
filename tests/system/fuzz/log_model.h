// A reference model of a log's contents, including what a crash may leave. The public_api target
// compares a real log with it. The model uses only the types of the public API.
//
// An operation calls Begin with its intended change, and End once it is acknowledged. After a crash
// between the two, either outcome is valid: the model adopts the state that it finds, if allowed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/topic.h"

namespace eventlog::test {

inline constexpr absl::Duration kRetention = absl::Minutes(1);  // for topics with retention
// The group for which atomic writes commit an offset in a nonexistent topic.
inline constexpr char kRelay[] = "relay";

// Prints the mismatch and aborts.
[[noreturn]] void FailMismatch(std::string_view what);
inline void Require(bool holds, std::string_view what) {
  if (!holds) FailMismatch(what);
}

using PartitionKey = std::pair<std::string, int32_t>;  // topic, partition

struct ModelRecord {
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  bool with_header = false;
  std::optional<absl::Time> timestamp = {};  // unset: assigned by the log
  absl::Duration appended = {};              // on the monotonic clock
};

// The only header that test records use.
inline constexpr char kHeaderKey[] = "h";
inline constexpr char kHeaderValue[] = "x";

struct ModelPartition {
  int64_t log_start = 0;
  int64_t durable_end = 0;           // earlier records are fsynced, whatever the durability
  std::vector<ModelRecord> records;  // from log_start on

  int64_t end() const { return log_start + static_cast<int64_t>(records.size()); }
};

struct ModelTopic {
  bool disk = true;
  bool expires = false;  // retention was enabled at some point
  std::vector<ModelPartition> partitions;
};

// The intended effect of an operation in progress.
struct Change {
  std::vector<std::pair<PartitionKey, ModelRecord>> records;  // partition -1: the log chooses
  bool atomic = false;             // the records and `relayed` are all or nothing
  std::optional<int64_t> relayed;  // the new offset of kRelay
  std::optional<std::pair<PartitionKey, int64_t>> log_start;
  std::string topic;                // the topic that is created, altered or deleted
  std::optional<ModelTopic> after;  // its new state; nullopt if it is deleted
  std::set<std::string> readers;    // the groups that have an open consumer of that topic
  std::string group;                // the group that commits
  bool with_epochs = false;         // the commits have leader epochs, which reveal truncation
  std::map<PartitionKey, std::optional<int64_t>> commits;
};

// The actual contents of a log.
struct FoundPartition {
  Watermarks marks;
  std::vector<Record> records;
};
struct FoundTopic {
  bool disk = true;
  std::vector<FoundPartition> partitions;
};
struct FoundLog {
  std::map<std::string, FoundTopic> topics;
  // by group; omits groups without offsets
  std::map<std::string, std::map<PartitionKey, int64_t>> committed;
};

class LogModel {
 public:
  const std::map<std::string, ModelTopic>& topics() const { return topics_; }
  const ModelPartition& at(const PartitionKey& place) const;
  bool Has(const PartitionKey& place) const;
  std::optional<int64_t> Committed(const std::string& group, const PartitionKey& place) const;
  // Whether records below the committed offset were lost after the commit. A consumer that starts
  // there may get kLogTruncated. It must get it if the commit had an epoch and other records have
  // replaced the lost ones.
  bool IsStale(const std::string& group, const PartitionKey& place) const;
  bool MustReportTruncation(const std::string& group, const PartitionKey& place) const;
  int64_t relayed() const { return relayed_; }

  void Begin(Change change) { pending_ = std::move(change); }
  // Completes the pending operation, whose records were acknowledged with this metadata.
  void End(const std::vector<RecordMetadata>& metadata);
  // Completes one record of the pending operation.
  void Acknowledge(std::size_t record, const RecordMetadata& metadata);
  // Discards the pending operation: it was rejected, or its unacknowledged part is otherwise gone.
  void Drop() { pending_ = {}; }

  // Accepts a log start offset that is unchanged or was advanced by retention.
  void MoveLogStart(const PartitionKey& place, int64_t log_start, absl::Duration now);
  // Marks all current contents as surviving power loss.
  void SetDurable();
  // Verify compares the log with the model, allowing for the given kind of crash, and then adopts
  // the state that it found.
  enum class Loss { kNone, kKill, kPowerLoss };
  void Verify(const FoundLog& found, Loss loss, absl::Duration now);

 private:
  struct AtomicWrite {
    std::vector<std::pair<PartitionKey, int64_t>> parts;
    std::optional<int64_t> relayed;
  };
  using CommitKey = std::pair<std::string, PartitionKey>;

  ModelPartition& Mutable(const PartitionKey& place);
  void Append(const PartitionKey& place, ModelRecord record, const RecordMetadata& metadata);
  void Commit(const CommitKey& key, std::optional<int64_t> offset, bool disk, bool with_epoch);
  void BeginPartitions(const Change& change, std::size_t first);
  void ForgetTopic(const std::string& name);
  bool AnyDisk(const std::vector<std::pair<PartitionKey, ModelRecord>>& records) const;
  void VerifyTopics(const FoundLog& found, Loss loss);
  void TakeAltered(const FoundTopic& found, ModelTopic* topic);
  void VerifyPartition(const PartitionKey& place, const FoundPartition& found, Loss loss,
                       absl::Duration now);
  ModelRecord TakePending(const PartitionKey& place, const Record& record, std::size_t* from);
  void VerifyAtomicWrites(const FoundLog& found);
  void VerifyCommits(const FoundLog& found, Loss loss);

  std::map<std::string, ModelTopic> topics_;
  // Possible values of each commit. The last is the newest; earlier ones are valid after power
  // loss.
  std::map<CommitKey, std::vector<std::optional<int64_t>>> commits_;
  std::set<CommitKey> stale_;
  std::set<CommitKey> with_epoch_;
  std::vector<AtomicWrite> atomic_writes_;  // since the last SetDurable
  int64_t relayed_ = 0;                     // the highest offset attempted for kRelay
  Change pending_;
  std::set<std::size_t> pending_found_;  // indexes of the pending records that Verify has found
  std::string losing_;                   // a topic that had `process` durability until now
  std::map<PartitionKey, int64_t> truncations_;  // where Verify has found partitions truncated
};

// Whether the records are equal. The timestamp is ignored if `expected` has none.
bool Same(const Record& record, const ModelRecord& expected);

}  // namespace eventlog::test
