// What a JobQueue points to. local_job_queue.cc implements it for a log in this process, and
// src/services/remote for a log on another machine.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/job_queue.h"

namespace eventlog::inline v1::internal {

// Thread-safe. The methods behave like those of JobQueue.
class JobQueueState {
 public:
  virtual ~JobQueueState() = default;
  virtual std::string IdOf(const RecordView& job) const = 0;
  virtual absl::StatusOr<std::string> IdAt(int32_t partition, int64_t offset) const = 0;
  virtual absl::StatusOr<Record> RecordAt(int32_t partition, int64_t offset) const = 0;
  virtual absl::StatusOr<JobDescription> Describe(std::string_view id) const = 0;
  virtual absl::StatusOr<std::vector<JobDescription>> List(const JobFilter& filter) const = 0;
  virtual absl::StatusOr<JobCounts> Count() const = 0;
  virtual absl::StatusOr<bool> Cancel(std::string_view id) const = 0;
  virtual absl::StatusOr<int64_t> Purge() const = 0;
};

// Fails like JobQueue::Open. `topic` may be null.
absl::StatusOr<std::shared_ptr<const JobQueueState>> OpenLocalJobQueue(
    const std::shared_ptr<TopicState>& topic, std::string_view group);

}  // namespace eventlog::inline v1::internal
