// Moves jobs to a dead-letter topic.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "engine/acknowledgements.h"
#include "engine/engine.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Rejects a job that a worker holds: marks it as finished in its work queue, and appends a copy to
// the dead-letter topic `to`, which is created if necessary. Fails like Queues::Reject. Blocks on
// disk I/O. `receipt` is non-null if a guest made the request.
absl::Status WriteDeadLetter(Engine* engine, const HeldRecord& held, const RecordView& record,
                             std::string_view to, std::string_view why, Receipt* receipt = nullptr);
// Like the overload above, but reads the record from the log. No dead letter is written if
// retention or compaction has deleted the record, or if the record is already in the topic `to`.
absl::Status WriteDeadLetter(Engine* engine, const HeldRecord& held, std::string_view to,
                             std::string_view why, Receipt* receipt = nullptr);

}  // namespace eventlog::inline v1::internal
