// Reads the unfinished jobs of one partition. The owner of the log knows their delivery states, and
// the records have their timestamps and leader epochs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/fetcher.h"
#include "engine/queues/job_outcomes.h"
#include "eventlog/job_queue.h"

namespace eventlog::inline v1::internal {

struct UnfinishedJob {
  const RecordView& record;
  JobState state = JobState::kWaiting;
  int32_t deliveries = 0;
  absl::Time due = absl::InfinitePast();  // set for kDelayed
};

// The record of a job, which may be finished.
struct StoredJob {
  std::string id = {};
  int32_t partition = 0;
  JobPosition position = {};
  absl::Time timestamp = {};
};

// Not thread-safe. The caller must not hold a Call (see call.h). Methods block and fail like those
// of JobQueue.
class JobScanner {
 public:
  JobScanner(const std::shared_ptr<TopicState>& topic, int32_t partition, std::string group)
      : topic_(topic), partition_(partition), group_(std::move(group)) {}

  // Calls `visit` for the unfinished jobs in [`begin`, `end`), in offset order, until it returns
  // false. Each job is visited at most once, in a state that it had during the call. `visit` must
  // not call into the log.
  absl::Status Scan(int64_t begin, int64_t end,
                    absl::FunctionRef<bool(const UnfinishedJob&)> visit);
  // Returns the record at `offset`, or nullopt if there is none.
  absl::StatusOr<std::optional<StoredJob>> Find(int64_t offset);
  // Returns the first record from `begin` on that a redrive of the job `id` has appended.
  absl::StatusOr<std::optional<StoredJob>> FindRedriven(int64_t begin, std::string_view id);

 private:
  absl::StatusOr<std::optional<StoredJob>> FindFirst(
      int64_t begin, int64_t count, absl::FunctionRef<bool(const RecordView&)> matches);
  // Makes the partition's latest records visible in this process. The caller must hold a Call.
  absl::Status Refresh();
  // Visits the records in [`begin`, `end`) until `visit` returns false, and returns its last
  // result. The caller must hold a Call.
  absl::StatusOr<bool> Read(int64_t begin, int64_t end,
                            absl::FunctionRef<bool(const RecordView&)> visit);

  const std::shared_ptr<TopicState> topic_;
  const int32_t partition_;
  const std::string group_;
  std::optional<PartitionFetcher> fetcher_;  // set by Refresh
};

}  // namespace eventlog::inline v1::internal
