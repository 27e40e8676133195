// Job IDs, and the records that store how a job has ended. See JobQueue in job_queue.h.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/topics/open_topics.h"
#include "eventlog/job_queue.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class TopicState;

// A job within its partition.
struct JobPosition {
  int64_t offset = 0;
  int32_t leader_epoch = 0;
};

// A job to cancel.
struct NamedJob {
  int64_t offset = 0;
  std::string id = {};  // the key of its outcome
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

// The header of a dead letter with its job's ID.
inline constexpr std::string_view kDeadJobIdHeader = "__dlq.errors.job.id";
// Returns that header of the record's last death. A dead letter can itself be dead-lettered.
std::optional<std::string_view> JobIdHeaderOf(const RecordView& letter);

// How far a moved job can be from the lower bound of its offset. Only records that were appended
// during its write precede it.
inline constexpr int64_t kMaxDisplacement = 1'000'000;

// Returns the header in which a redriven record stores its original ID. It names the group, because
// a record that version 0.2.0 has redriven is a new job for all other groups.
std::string OriginalIdHeaderOf(std::string_view group);

// Returns the ID of `record` as a job of `group`: its original ID if it was redriven.
std::string JobIdOf(const TopicState& topic, std::string_view group, const RecordView& record);

// Whether a job that was never delivered must wait for its timestamp.
inline bool IsDelayed(const RecordView& job, absl::Time now) {
  return job.timestamp() > now && !job.headers().Last(JobQueue::kImmediateHeader).has_value();
}

// Returns the key under which version 0.2.0 has stored, in the outcome topic, a JobId with the
// lower bound of a redriven job's offset.
inline std::string RedriveKeyOf(std::string_view id) { return std::string(id) + ".redriven"; }

// The outcomes that one atomic write stores. Not thread-safe.
class JobOutcomes {
 public:
  JobOutcomes(const OpenTopics& topics, std::string_view group);

  const TopicState* topic() const { return topic_.get(); }  // null if the group records none
  // Does nothing if the group records no outcomes. `value` must outlive this object.
  absl::Status Add(std::string id, JobState state, int32_t deliveries, std::string_view value);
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
