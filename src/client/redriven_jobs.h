// Makes the records of a redrive reach only their queue, and preserves the IDs of their jobs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/job_index_topic.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Returns the ID of the job of `letter` in its topic. Returns nullopt if the topic was recreated,
// or if the dead letter has no ID and the job's record has been deleted.
absl::StatusOr<std::optional<std::string>> IdOfDeadJob(const RecordView& letter, const Topic& topic,
                                                       const std::string& group);

// The jobs of one write. A new record is addressed to the group (see format/addressed_key.h), and
// has its job's ID in a header. The same write deletes the job's outcome, and updates the group's
// index. Not thread-safe.
class RedrivenJobs {
 public:
  // The arguments must outlive this object.
  RedrivenJobs(Log* log, const std::string& group, WriteBatch* batch);

  // Whether a share group has written the dead letter, rather than another kind of reader.
  bool IsJob(const RecordView& letter) const;
  // Appends the job of `letter` to `topic`. `record` is the job as it was before its death.
  absl::Status Append(const RecordView& letter, const Topic& topic, ProducerRecord record);
  // Appends a dead letter to its topic `letters` again.
  absl::Status Keep(const RecordView& letter, const Topic& letters);
  // Appends the records of the index and the outcome topic.
  absl::Status Finish();

 private:
  Log* const log_;
  const std::string& group_;
  WriteBatch* const batch_;
  const bool is_share_group_;
  JobIndexEntries entries_;
  std::vector<std::string> ids_;  // of the appended jobs
};

}  // namespace eventlog::inline v1::internal
