// Lists, retries and discards the dead letters of a work queue, one by one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/job_queue.h"
#include "eventlog/log.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {

// Selects the dead letters of a DeadJobs object.
struct DeadJobsOptions {
  std::string group = {};              // the share group that failed to process the jobs; required
  std::string dead_letter_topic = {};  // default: DeadLetter::TopicOf(group)
  std::string topic = {};              // only the jobs of this topic. Default: of all topics
};

// A job in a dead-letter topic.
struct DeadJob {
  // Its state is kDead, and its outcome is the reason. If the job's topic has been deleted, the ID
  // is that of the dead letter.
  JobDescription job = {};
  std::string topic = {};    // the job's topic
  std::string details = {};  // see ShareConsumer::Reject
  Record letter = {};        // has the job's key, value, timestamp and headers
};

// The dead jobs of a share group. To retry all of them, call Redrive. Thread-safe. It can be
// copied.
//
//     const eventlog::DeadJobs dead(&log, {.group = "packers"});
//     EVENTLOG_ASSIGN_OR_RETURN(const auto oldest, dead.List(1));
//     for (const auto& each : oldest) EVENTLOG_RETURN_IF_ERROR(dead.Retry({each.job.id}));
//
// A topic can only lose its oldest records. Any other dead letter that is retried or discarded is
// listed in the topic RemovalsTopicOf(name) until it can be deleted. A consumer of the
// dead-letter topic still receives it, but this class and Redrive skip it.
//
// All methods block. They find a job through the group's index, the topic "<group>.job-index",
// so a page or a single job costs the same however many jobs are dead.
// Their errors are InvalidArgument (kInvalidOption: the group has no name, or the log is a Kafka
// cluster), and those of Consumer::Poll. Without a dead-letter topic, there are no dead jobs.
class DeadJobs {
 public:
  // Returns the name followed by ".removed".
  [[nodiscard]] static std::string RemovalsTopicOf(std::string_view dead_letter_topic);

  // `log` must outlive this object.
  DeadJobs(Log* log, DeadJobsOptions options) : log_(log), options_(std::move(options)) {}

  // Returns at most `limit` jobs, in the order in which they have died. For the next page, pass the
  // ID of the last job as `after`.
  [[nodiscard]] absl::StatusOr<std::vector<DeadJob>> List(std::size_t limit = 100,
                                                          std::string_view after = {}) const;
  // NotFound (kUnknownJob).
  [[nodiscard]] absl::StatusOr<DeadJob> Find(std::string_view id) const;
  // Returns the number of dead jobs. Reads them only if they may share their topic with others:
  // it is not the group's default one, or `topic` selects one of several topics of the group.
  [[nodiscard]] absl::StatusOr<int64_t> Count() const;

  // Appends the jobs to their topics again, as Redrive does. Each is appended exactly once, but
  // after an error, only some may be. NotFound (kUnknownJob: one of them is not dead, and nothing
  // was changed); FailedPrecondition (kGroupActive: a redrive, or another call that changes these
  // jobs, is running); also the errors of Log::Write.
  [[nodiscard]] absl::Status Retry(absl::Span<const std::string> ids) const;
  // Removes the jobs without running them. A stored outcome remains kDead. Same errors as Retry.
  [[nodiscard]] absl::Status Discard(absl::Span<const std::string> ids) const;
  // Discards all dead jobs, and returns their number. Same errors as Retry.
  [[nodiscard]] absl::StatusOr<int64_t> Purge() const;

 private:
  Log* log_;
  DeadJobsOptions options_;
};

}  // namespace eventlog::inline v1
