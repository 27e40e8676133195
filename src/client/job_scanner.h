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
#include "client/partition_scanner.h"
#include "engine/queues/job_outcomes.h"
#include "eventlog/job_queue.h"
#include "group/share_partition.h"

namespace eventlog::inline v1::internal {

// Count reads a range of up to this many offsets, because some of them may not be jobs.
inline constexpr int64_t kExactlyCounted = 1000;

struct UnfinishedJob {
  const RecordView& record;
  JobState state = JobState::kWaiting;
  int32_t deliveries = 0;
  absl::Time due = absl::InfinitePast();  // set for kDelayed
};

// The record of a job, which may be finished.
struct StoredJob {
  std::string id = {};
  Record record = {};

  JobPosition position() const { return {record.offset, record.leader_epoch}; }
};

// Not thread-safe. The caller must not hold a Call (see call.h). Methods block and fail like those
// of JobQueue.
class JobScanner {
 public:
  JobScanner(const std::shared_ptr<TopicState>& topic, int32_t partition, std::string group)
      : records_(topic, partition, std::move(group)) {}

  // Calls `visit` for the unfinished jobs in [`begin`, `end`), in offset order, until it returns
  // false. Each job is visited at most once, in a state that it had during the call. `visit` must
  // not call into the log.
  absl::Status Scan(int64_t begin, int64_t end,
                    absl::FunctionRef<bool(const UnfinishedJob&)> visit);
  // Adds the unfinished jobs below `end` to *counts. Unless `reads_all`, it assumes that a long
  // range has no records that are addressed to other groups.
  absl::Status Count(int64_t end, bool reads_all, JobCounts* counts);
  // Returns the record at `offset`, or nullopt if there is none.
  absl::StatusOr<std::optional<StoredJob>> Find(int64_t offset);
  // Returns the first record from `begin` on that a redrive of the job `id` has appended.
  absl::StatusOr<std::optional<StoredJob>> FindRedriven(int64_t begin, std::string_view id);

 private:
  // Handles the start of a range, and returns the offset at which to continue, or kMaxOffset.
  using RangeVisitor = absl::FunctionRef<absl::StatusOr<int64_t>(const JobRange&, absl::Time now)>;

  absl::Status VisitRanges(int64_t begin, int64_t end, RangeVisitor visit);
  absl::StatusOr<int64_t> CountStartOf(const JobRange& range, absl::Time now, bool reads_all,
                                       JobCounts* counts);
  absl::StatusOr<int64_t> EndOfWaiting(const JobRange& range, absl::Time now) const;
  absl::StatusOr<std::optional<StoredJob>> FindFirst(
      int64_t begin, int64_t count, absl::FunctionRef<bool(const RecordView&)> matches);

  PartitionScanner records_;
};

}  // namespace eventlog::inline v1::internal
