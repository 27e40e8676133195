// Job IDs, and the records that store how a job has ended. See JobQueue in job_queue.h.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/open_topics.h"
#include "eventlog/job_queue.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class TopicState;

// A job within its partition.
struct JobPosition {
  int64_t offset = 0;
  int32_t leader_epoch = 0;
};

// Selects the unfinished jobs of a group in [`begin`, `end`) of one partition.
struct JobQuery {
  std::string group = {};
  int32_t partition = 0;
  int64_t begin = 0;
  int64_t end = 0;
  int64_t most = 0;  // ranges
};

// Its text is "<topic ID>.<partition>.<offset>.<leader epoch>".
struct JobId {
  static JobId Of(const TopicState& topic, int32_t partition, JobPosition position);
  // Fails with InvalidArgument (kInvalidOption).
  static absl::StatusOr<JobId> Parse(std::string_view text);
  std::string ToString() const;

  std::string topic_id = {};
  int32_t partition = 0;
  JobPosition position = {};
};

// The outcomes that one atomic write stores. Not thread-safe.
class JobOutcomes {
 public:
  JobOutcomes(const OpenTopics& topics, std::string_view group);

  const TopicState* topic() const { return topic_.get(); }  // null if the group records none
  // Does nothing if the group records no outcomes. `value` must outlive this object.
  absl::Status Add(const JobId& job, JobState state, std::string_view value);
  // The added parts point into this object.
  void AddParts(std::vector<WritePart>* parts) const;

 private:
  struct Outcome {
    std::string key;
    Headers headers;
  };

  std::shared_ptr<TopicState> topic_;
  std::deque<Outcome> outcomes_;
  std::map<int32_t, std::vector<ProducerRecord>> records_;  // by partition
};

}  // namespace eventlog::inline v1::internal
