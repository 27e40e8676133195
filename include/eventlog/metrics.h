// Metrics of a log, in the Prometheus text format.
#pragma once

#include <string>

#include "eventlog/log.h"

namespace eventlog::inline v1 {

// Returns the metrics of an open log in the Prometheus text format, version 0.0.4. Serve it as
// text/plain for GET /metrics; KafkaServer and `eventlog serve` already do. All values except fsync
// durations are read at the time of the call. Empty for a closed log and in a forked child process.
// While Log::Reopen runs, it contains only eventlog_poisoned. Thread-safe. Does not block on I/O.
//
// - eventlog_records_appended_total{topic,partition}: a counter, the high watermark.
// - eventlog_records_deleted_total{topic,partition}: a counter, the log start offset.
// - eventlog_segments_bytes{topic,partition}: as TopicDescription::Partition::bytes.
// - eventlog_group_lag_records{group,topic,partition}: as GroupDescription::Partition::lag; for a
//   share group, the number of unfinished jobs.
// - eventlog_group_held_records{group,topic}: the unfinished records for which retention or
//   compaction waits (see Log::HoldRecords).
// - eventlog_jobs_expired_total{group,topic}: a counter of the unfinished jobs that retention has
//   deleted since this process began to write the log.
// - eventlog_group_members{group}: the open consumers of each group except share groups, including
//   a group that has committed nothing yet and therefore has no lag.
// - eventlog_sync_duration_seconds: a histogram of the fsyncs that appends wait for.
// - eventlog_connector_running{connector}: 1, or 0 while a Connector is retrying after an error.
//   eventlog_connector_records_total and eventlog_connector_dead_letters_total count from the
//   connector's start.
// - eventlog_connector_backlog{connector}: the pending rows of an outbox, whichever process relays
//   them, about 10 s ago. eventlog_connector_backlog_age_seconds is the age of the oldest. Both are
//   absent while the relay cannot count the rows; eventlog_runner_stuck is 1 then.
// - eventlog_runner_stuck{runner,kind}: RunnerHealth::is_stuck, for the runners of all processes.
//   eventlog_runner_state_seconds{runner,state,reason} is the age of the state, and
//   eventlog_runner_failing_offset{runner,topic,partition} the first record that blocks a runner.
// - eventlog_poisoned: 1 while appends fail until Log::Reopen, otherwise 0.
// - eventlog_storage_errors_total{kind}: a counter of the errors since Log::Open, in calls and in
//   background tasks. `kind` is `disk_full` or `io` for failed file operations, and `corruption`
//   for reads of corrupt or missing segments. LogEvent::Kind::kStorageError names the files.
// - For a shared log: eventlog_shared_owner, 1 in the owner; eventlog_shared_guests, the number of
//   guests that it serves; eventlog_shared_owner_available, 0 if the owner is unresponsive or no
//   process can take over.
// - For a replica, the fields of ReplicaSetDescription: eventlog_replica_leader, 1 in the leader;
//   eventlog_replica_epoch; eventlog_replica_min_in_sync; eventlog_replica_degraded, 1 if there is
//   a `problem`; eventlog_replica_in_sync{replica}; eventlog_replica_lag_seconds{replica}.
//
// These names never change, but more may be added. Internal topics, and partitions that have never
// had a record, are omitted. Each metric has at most 2,000 samples. Beyond that, samples are summed
// and lose the label `partition`, and then `topic` and `group`, so a query like `sum by (topic)
// (...)` remains correct for as long as possible.
[[nodiscard]] std::string PrometheusText(const Log& log);

}  // namespace eventlog::inline v1
