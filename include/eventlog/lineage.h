// Ties state outside a log, such as an outbox table, to that log. The state records the log's
// lineage, so that another log is rejected before it reads or changes a row.
//
// The functions are thread-safe. They fail with FailedPrecondition (kClosed), and with
// Unimplemented if the log is a Kafka cluster (see OpenKafka).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {

// The lineage of a log with LogOptions::memory begins with this.
inline constexpr std::string_view kMemoryLineagePrefix = "memory:";

// Returns an ID that a log shares with its backups and replicas, also after a promotion or a
// conversion. (Each replica has its own Log::cluster_id.) The first call may block for an fsync.
// Unavailable: this replica has not received the ID from its leader yet.
[[nodiscard]] absl::StatusOr<std::string> LineageOf(const Log& log);

// Asks the outbox, inbox or view `name` to take over its table, even if that belongs to another log
// or has lost its position. It then continues at the position that this log stores, or from the
// start. The request is durable, and is carried out once, by whichever process runs `name`. Blocks
// for an fsync. InvalidArgument (kInvalidOption); also the errors of Log::Write.
[[nodiscard]] absl::Status AdoptTable(Log& log, std::string_view name);

// For code that runs `name`: whether AdoptTable has been called since the last EndAdoption. False
// in a read-only log, which cannot end the request. Does not block on I/O.
[[nodiscard]] absl::StatusOr<bool> IsAdopting(const Log& log, std::string_view name);
// Ends the request, if there is one. Call it when the database has committed the adoption. Fails
// and blocks like AdoptTable.
[[nodiscard]] absl::Status EndAdoption(Log& log, std::string_view name);

}  // namespace eventlog::inline v1
