// Verifies a log after a crash against everything that the application observed before it:
// - No record that was acknowledged or visible to consumers is lost.
// - No record is phantom, duplicated, changed or reordered. Of the unacknowledged records, only a
//   prefix may exist.
// - An atomic write is stored completely or not at all.
// - No record is deleted early, and no deleted record reappears.
// - A committed offset is never older than the last acknowledged commit, never ahead of the log
//   without an error, and never one that was not committed.
// - Labelled records have the right key, headers and timestamp.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/eventlog.h"

namespace eventlog::test {

// An event that an application reports before or after a call to the log. It contains only plain
// values, so that a process can store facts for its parent before it is killed.
struct Fact {
  enum class Kind : uint8_t {
    kTopicTried,       // topic, number: partitions; disk, retention, retention_bytes
    kPartitionsTried,  // topic, number: partitions
    kTopicMade,        // topic: it exists, with the attempted partitions
    kTopicDoomed,      // topic: a deletion was attempted
    kTopicDeleted,     // topic
    kAppendTried,      // place, value; number: its atomic write, or 0
    kAppended,         // place, offset, value
    kRefused,          // place: its failed appends may or may not be stored
    kUndone,           // place: its failed appends were rolled back
    kCommitTried,      // group, place, offset; number: its atomic write, or 0; disk: its durability
    kCommitted,        // group, place, offset
    kRead,             // place, offset, value: a consumer has read it
    kDeleteTried,      // place, offset: the requested log start
    kDeleted,          // place, offset: a log start that was acknowledged or visible
    kSeen,             // place, offset: a high watermark that consumers could see
    kTimePassed,       // at: the time at which the next process continues
  };
  Kind kind = Kind::kAppended;
  bool disk = false;
  TopicPartition place = {};
  std::string value = {};
  std::string group = {};
  int64_t offset = -1;
  int64_t number = 0;
  absl::Duration at = absl::ZeroDuration();  // for kAppended: the log's time
  absl::Duration retention = absl::InfiniteDuration();
  int64_t retention_bytes = -1;
};

// The kind of crash since the last verification.
enum class Crash { kNone, kKill, kPowerLoss };

// Copy the oracle to verify several outcomes of the same crash point. Not thread-safe.
class Oracle {
 public:
  void Learn(const Fact& fact);
  // Returns the first violation in `log`, or an empty string. `now` is the log's time. After a
  // success, later verifications expect the records that this one found.
  std::string Verify(Log* log, Crash crash, absl::Duration now);

  int64_t records_verified() const { return records_verified_; }

 private:
  struct Entry {  // one append, in call order
    std::string value;
    int64_t offset = -1;  // -1 if not known yet
    int64_t write = 0;
    bool refused = false;
    absl::Duration at = absl::ZeroDuration();
  };
  struct Partition {
    std::vector<Entry> entries;
    int64_t log_start = 0;
    int64_t log_start_tried = 0;
    int64_t seen = 0;  // the highest high watermark observed
  };
  struct Topic {
    Fact rules;
    int32_t partitions_made = 0;  // 0 if the topic may not exist
    bool doomed = false;
    std::vector<Partition> partitions;  // including those whose creation was only attempted
  };
  struct Commit {
    int64_t offset = 0;
    int64_t write = 0;
    bool disk = false;
    bool acknowledged = false;
    bool ahead = false;  // beyond the end of a truncated log, so a consumer must get an error
  };
  struct Parts {  // record counts of an atomic write; write 0 holds all other records
    int found = 0;
    int missing = 0;
  };
  using Found = std::vector<std::pair<int64_t, std::string>>;  // offset and value
  using GroupPlace = std::pair<std::string, TopicPartition>;

  Partition* PartitionOf(const TopicPartition& place);
  void LearnOfTopic(const Fact& fact);
  void LearnOfCommit(const Fact& fact);
  std::string VerifyTopics(Log* log);
  std::string VerifyPartitionRecords(Log* log, const TopicPartition& place, const Found& found,
                                     Crash crash, absl::Duration now);
  std::string VerifyLogStart(Log* log, const TopicPartition& place, int64_t log_start,
                             absl::Duration now);
  std::string VerifyGroups(Log* log, Crash crash);
  std::string VerifyCommits(Log* log, const GroupPlace& where, Crash crash, int64_t found);

  std::map<std::string, Topic> topics_;
  std::map<GroupPlace, std::vector<Commit>> commits_;
  std::map<int64_t, Parts> writes_;  // for the current verification
  int64_t records_verified_ = 0;
};

}  // namespace eventlog::test
