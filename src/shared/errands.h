// What the owner does for the requests of guests that are neither appends nor writes.
#pragma once

#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "partition/receipt.h"
#include "shared/messages.h"

namespace eventlog::inline v1::internal::shared {

// Whether it can take so long that the other guests must not wait for it.
bool IsSlow(const Request& request);

// For any request but AppendRecords, WriteElements and TakeJobs. Call it outside the gate. Blocks
// as the function of the log that it calls.
Answer RunErrand(const Request& request, Receipt* receipt, Engine* engine);

// NotFound (kUnknownTopic, kUnknownPartition).
absl::StatusOr<HeldRecord> FindJob(const JobRef& job, Engine* engine);

}  // namespace eventlog::inline v1::internal::shared
