// Runs in the owner process, and executes all guest requests except appends, atomic writes and
// requests for jobs.
#pragma once

#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "engine/queues/acknowledgements.h"
#include "multiprocess/protocol/messages.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// Executes any request except AppendRecords, WriteElements and TakeJobs. The caller must not hold a
// Call (see call.h). Blocks like the log operation that it calls.
Response RunAdminRequest(const Request& request, const ReceiptPage& page, Engine* engine);

// Looks up the topic and work queue of a job that a guest has named. Fails with NotFound
// (kUnknownTopic, kUnknownPartition).
absl::StatusOr<HeldRecord> FindJob(const JobRef& job, Engine* engine);

}  // namespace eventlog::inline v1::internal::multiprocess
