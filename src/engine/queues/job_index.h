// A share group's index of the jobs that have moved: to a dead-letter topic, or back to their own.
// It is a topic with one partition. The write that moves a job also appends its entry, so the
// entries for one partition are in the order of the moved records.
//
//      key:    the job's ID, addressed to no group (addressed_key.h), so that no consumer of a
//              pattern receives it
//      value:  the name of the new topic, a space, and a JobId in that topic with the leader epoch
//              0. Its offset is a lower bound, because the exact one is unknown before the write
//
// A dead job whose own key begins with "__job." has a second entry under that key.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/queues/job_outcomes.h"
#include "eventlog/options.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

std::string JobIndexTopicOf(std::string_view group);
// For the index, and for the list of removed dead letters.
TopicOptions LookupTopicOptions();
std::string JobIndexKeyOf(std::string_view id);

// Whether an application has chosen this key as the ID of a job that had no offset yet.
inline bool IsEarlyJobId(std::string_view key) { return key.starts_with("__job."); }

// The value of an entry.
struct JobPlace {
  static std::optional<JobPlace> Parse(std::string_view value);
  bool IsIn(const TopicState& other) const;

  std::string topic = {};
  JobId from = {};
};

// The entries of one write. Not thread-safe.
class JobIndexEntries {
 public:
  // Adds the entry of a job that the write appends to a partition of `topic`, which must exist.
  void Add(std::string_view id, const TopicState& topic, int32_t partition);
  // Like Add, for a dead letter.
  void AddDead(std::string_view id, std::string_view key, const TopicState& topic,
               int32_t partition);
  // They point into this object.
  const std::vector<ProducerRecord>& records() const { return records_; }

 private:
  std::deque<std::string> bytes_;
  std::vector<ProducerRecord> records_;
};

}  // namespace eventlog::inline v1::internal
