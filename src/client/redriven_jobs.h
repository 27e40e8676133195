// Preserves the IDs of jobs across a redrive, for a group that records outcomes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Returns the ID of the job of `letter` in its topic. Returns nullopt if the topic was recreated,
// or if the dead letter has no ID and the job's record has been deleted.
absl::StatusOr<std::optional<std::string>> IdOfDeadJob(const RecordView& letter, const Topic& topic,
                                                       const std::string& group);

// The jobs of one write. The new record stores the ID in a header. The same write deletes the job's
// outcome, and stores the record's position under RedriveKeyOf. Not thread-safe.
class RedrivenJobs {
 public:
  RedrivenJobs(std::string group, Topic outcomes)
      : group_(std::move(group)), outcomes_(std::move(outcomes)) {}

  // Adds the job of `letter`, which will be appended to a partition of `topic`, and adds its ID to
  // *headers. They then point into this object, until the next call. Does nothing if the job's
  // topic was recreated.
  absl::Status Add(const RecordView& letter, const Topic& topic, int32_t partition,
                   std::vector<Header>* headers);
  // Appends the records of the outcome topic.
  void AppendTo(WriteBatch* batch) const;

 private:
  const std::string group_;
  const Topic outcomes_;
  std::string header_;
  std::map<TopicPartition, int64_t> ends_;  // the lowest offset that the next record can receive
  std::vector<std::pair<std::string, std::string>> positions_;  // by job ID
};

}  // namespace eventlog::inline v1::internal
