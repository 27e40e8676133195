// The health of a log's runners: its connectors, outbox relays, inboxes, projections and streams
// applications. Each runner stores its state in the log, so every process can read it.
//
// The functions are thread-safe. They fail with FailedPrecondition (kClosed), and with
// Unimplemented if the log is a Kafka cluster (see OpenKafka).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {

// A record that a runner cannot process.
struct FailingRecord {
  std::string topic = {};  // for an event, the name of its store
  int32_t partition = 0;   // -1 for a record of a source, which is not in the log yet
  int64_t offset = 0;      // for an event, its position; for an outbox, the row's ID
  int64_t tries = 1;       // failed attempts since the runner was started
  friend bool operator==(const FailingRecord&, const FailingRecord&) = default;
};

// The records of a source, such as outbox rows, that are not in the log yet.
struct SourceBacklog {
  int64_t records = 0;                         // may be an estimate
  absl::Time oldest = absl::InfiniteFuture();  // the timestamp of the first, if it has one
  friend bool operator==(const SourceBacklog&, const SourceBacklog&) = default;
};

// What a runner stores about itself.
struct HealthReport {
  // What the runner is doing. Existing values never change.
  enum class State {
    kRunning = 0,   // processing records, or waiting for new ones
    kRetrying = 1,  // the last attempt has failed, at least for some records
    kStopped = 2,   // it has given up, or a view waits for a rebuild or another release
    kClosed = 3,    // the application has closed it
    kLost = 4,      // its process has exited, or has lost the log, without closing it
  };
  std::string name = {};          // of the runner and its group
  std::string kind = {};          // "outbox", "inbox", "view", "source", "sink" or "streams"
  State state = State::kRunning;  // the last known state
  // The last error; empty while it is running. Only the first line is stored, up to 1,000 bytes,
  // because database drivers quote rows and parameters in further lines.
  std::string error = {};
  std::string reason = {};                  // the error's ErrorReasonName, or empty if it has none
  std::vector<FailingRecord> records = {};  // the cause of the error, if known; 20 are stored
  // For a relay, the random ID of its table. A standby with another table would never be relayed.
  std::string table_id = {};
  // Set while a source is known to be behind. Unset if no process runs it.
  std::optional<SourceBacklog> backlog = {};
  friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

// The health of one runner.
struct RunnerHealth {
  HealthReport report = {};  // its last report
  // When it entered the state. For kLost, when it entered the state that it reported last.
  absl::Time since = {};
  // The records that it has not finished. Unset for a source, whose backlog is not in the log.
  std::optional<int64_t> lag = {};
  // Whether it needs attention: it is retrying or has stopped, or records are waiting while no
  // process runs it. A source is assumed to have waiting records, because the log cannot see them.
  bool is_stuck = false;
};

// Returns "running", "retrying", "stopped", "closed" or "lost". The string is never freed.
std::string_view HealthStateName(HealthReport::State state);

// Returns the health of every runner that has run on this log in any process, sorted by name.
// Log::DeleteGroup removes a runner that is no longer used. A runner on a read-only log stores
// nothing, and is not listed. Does not wait for another process. DataLoss (kCorruptData),
// Unimplemented (kNewerFormat): a report cannot be decoded.
[[nodiscard]] absl::StatusOr<std::vector<RunnerHealth>> DescribeHealth(const Log& log);

// For code that implements a runner, while its Consumer is the member of the group `report.name`.
// Call it after every step: it is cheap, and writes only if the report differs from the stored one,
// blocking for an fsync. A change of only the message, the tries or the backlog is stored at most
// every 10 s. kClosed keeps the stored error and records. Does nothing in a read-only log. If the
// calls for a running "outbox" cease for a minute, it becomes kRetrying within another minute,
// unless the clock is manual or the owner is suspended. InvalidArgument (kInvalidOption); also the
// errors of Log::Write.
[[nodiscard]] absl::Status ReportHealth(Log& log, const HealthReport& report);

}  // namespace eventlog::inline v1
