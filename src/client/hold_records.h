// Stores a group's hold on topics, in any role.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "eventlog/status_macros.h"
#include "group/holds.h"

namespace eventlog::inline v1::internal {

// Implements Log::HoldRecords. The caller must hold a Call (see call.h).
inline absl::Status HoldRecords(Engine* engine, const HoldOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(engine->Refresh());
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<TopicPartitionOffset> changes,
                            NotesToHold(options, engine->offsets()->NotesOf(options.group)));
  if (changes.empty()) return absl::OkStatus();
  return engine->Mutate(
      [&](auto& mutations) { return mutations.ChangeNotes(options.group, changes); });
}

}  // namespace eventlog::inline v1::internal
