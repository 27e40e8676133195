// Moves jobs to a dead-letter topic.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "engine/queues/acknowledgements.h"
#include "engine/queues/queues.h"

namespace eventlog::inline v1::internal {

// Like Queues::Reject, but reads the job's record from the log. No dead letter is written if
// retention or compaction has deleted the record, or if the record is already in the topic `to`.
absl::Status WriteDeadLetter(Queues* queues, const HeldRecord& held, std::string_view to,
                             const Rejection& why, Receipt* receipt = nullptr);

}  // namespace eventlog::inline v1::internal
