// Moves jobs to the dead letters.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "engine/acknowledgements.h"
#include "engine/engine.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Finishes a record, and appends a copy to the topic `to`, which is created if there is none.
// Errors as Queues::Reject. Blocks on the disk. `receipt`: that of a guest that asks for it.
absl::Status SetAside(Engine* engine, const HeldRecord& held, const RecordView& record,
                      std::string_view to, std::string_view why, Receipt* receipt = nullptr);
// For a holder that does not have the bytes. A record that retention or compaction has
// deleted is only finished, and so is one of the topic `to`.
absl::Status SetAside(Engine* engine, const HeldRecord& held, std::string_view to,
                      std::string_view why, Receipt* receipt = nullptr);

}  // namespace eventlog::inline v1::internal
