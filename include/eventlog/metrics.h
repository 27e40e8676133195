// What there is to watch of a log, for Prometheus and whatever else reads its text format.
#pragma once

#include <string>

#include "eventlog/log.h"

namespace eventlog::inline v1 {

// The state of an open log in Prometheus' text format, version 0.0.4. Answer GET /metrics with it,
// as text/plain; KafkaServer and `eventlog serve` do so themselves. Everything but the times of
// syncs is read when this is called. Empty for a closed log and in a forked child process. While
// Log::Reopen runs it has eventlog_poisoned alone. Thread-safe. Does not block on input or output.
//
// - eventlog_records_appended_total{topic,partition}: a counter, the high watermark.
// - eventlog_records_deleted_total{topic,partition}: a counter, the log start offset.
// - eventlog_segments_bytes{topic,partition}: as TopicDescription::Partition::bytes.
// - eventlog_group_lag_records{group,topic,partition}: as GroupDescription::Partition::lag; of a
//   share group the jobs that it has not finished.
// - eventlog_group_members{group}: the open consumers of each group that is no share group, also of
//   one that has committed nothing yet and so has no lag.
// - eventlog_sync_duration_seconds: a histogram of the syncs for which appends wait.
// - eventlog_connector_running{connector}: 1, or 0 while a Connector tries again after an error.
//   Since it was started: eventlog_connector_records_total and
//   eventlog_connector_dead_letters_total.
// - eventlog_poisoned: 1 when appends fail until Log::Reopen, else 0.
// - eventlog_storage_errors_total{kind}: a counter of the errors since Log::Open, in calls and in
//   background tasks. `kind` is `disk_full` or `io` for failed file operations, and `corruption`
//   for reads of corrupt or missing segments. LogEvent::Kind::kStorageError names the files.
// - Of a shared log: eventlog_shared_owner, 1 in the owner; eventlog_shared_guests, whom it serves;
//   eventlog_shared_owner_available, 0 when the owner does not answer or nobody can take over.
//
// These names never change, and there may be more. Partitions that have never had a record are left
// out, and so are topics that belong to the log. Of each metric there are at most 2,000 samples.
// Where these do not suffice, they are sums without the label `partition`, and then without
// `topic` and `group`: a query like `sum by (topic) (...)` is right as long as it can be.
[[nodiscard]] std::string PrometheusText(const Log& log);

}  // namespace eventlog::inline v1
