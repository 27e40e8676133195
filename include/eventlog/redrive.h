// Moves dead letters back to their original topics.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {

// Selects the dead letters that Redrive moves.
struct RedriveOptions {
  std::string group = {};              // the group that failed to process the records; required
  std::string dead_letter_topic = {};  // default: DeadLetter::TopicOf(group)
  std::string topic = {};  // moves only the dead letters of this topic. Default: of all topics
  // Called on the calling thread for each dead letter that is kept, with its new position in the
  // dead-letter topic and the reason.
  std::function<void(const TopicPartitionOffset&, const absl::Status&)> on_kept = {};
  // True: `group` is a Connector. The dead letters of a sink are then delivered to that sink only,
  // as soon as it runs. Those of a source are appended to their topics in either case. Default
  // false.
  bool connector = false;
};

// The number of dead letters that Redrive has processed.
struct RedriveCounts {
  int64_t moved = 0;  // appended to their original topics
  int64_t kept = 0;   // still in the dead-letter topic
};

// Appends each current dead letter to its original topic, with its original timestamp and headers,
// and deletes it from the dead-letter topic. A job of a work queue reaches only that queue, and
// keeps its ID (see JobQueue). A dead letter that the application or a streams application has
// written, or one in a Kafka cluster, reaches every consumer of its topic.
//
//     EVENTLOG_ASSIGN_OR_RETURN(auto counts, eventlog::Redrive(&log, {.group = "packers"}));
//     if (counts.kept > 0) return absl::AbortedError("some dead letters remain");
//
// DeadJobs retries single jobs. A dead letter that cannot be moved, for example because its topic
// was deleted, is kept. So is a job that fails again during the call. After a crash or an error,
// the next call resumes, so each dead letter is moved exactly once. Without a default dead-letter
// topic, there is nothing to do.
//
// InvalidArgument (kInvalidOption); NotFound (kUnknownTopic: `dead_letter_topic`);
// FailedPrecondition (kGroupActive: another redrive of the topic is running; without a reason: the
// topic has another group's dead letters, or only other records); also the errors of Log::Write.
// Thread-safe. Blocks until the moved records are acknowledged.
[[nodiscard]] absl::StatusOr<RedriveCounts> Redrive(Log* log, const RedriveOptions& options);

}  // namespace eventlog::inline v1
