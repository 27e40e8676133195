// Looks jobs up in a share group's index (see engine/queues/job_index.h), and trims that index.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/queues/job_index.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct JobMove {
  JobPlace place = {};
  int64_t entry = 0;  // its offset in the index
};

// Returns the last of the moves into the topic, or null.
const JobMove* LastMoveInto(const std::vector<JobMove>& moves, const Topic& topic);

// Not thread-safe. Methods block. The index does not exist until the group's first job dies.
class JobIndexTopic {
 public:
  // `log` must outlive this object.
  JobIndexTopic(Log* log, std::string_view group) : log_(log), name_(JobIndexTopicOf(group)) {}

  // Returns where the job has been moved, oldest first.
  absl::StatusOr<std::vector<JobMove>> MovesOf(std::string_view id);
  // Adds the entries to a write, and creates the topic if necessary.
  absl::Status Append(const JobIndexEntries& entries, WriteBatch* batch);
  // Deletes the oldest entries whose records are gone, if there are many. Call it after removing
  // `removed` dead jobs. Its cost is proportional to that number.
  absl::Status Trim(int64_t removed);

 private:
  absl::StatusOr<bool> OpenIfExists();
  absl::StatusOr<std::vector<JobMove>> ReadEntries(int64_t begin, int64_t count) const;
  absl::StatusOr<int64_t> GoneBelow(const JobPlace& place) const;

  Log* const log_;
  const std::string name_;
  std::optional<Topic> topic_;
};

}  // namespace eventlog::inline v1::internal
