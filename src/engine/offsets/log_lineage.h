// The note that stores a log's lineage (see format/runner_notes.h). The lineage is the ID of the
// log that first stored the note, so a backup of that log from before the note has it too.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "engine/replicas/replica_applier.h"
#include "format/runner_notes.h"

namespace eventlog::inline v1::internal {

// The caller of these functions must hold a Call (see call.h).

inline std::optional<std::string> StoredLineage(Engine* engine) {
  const auto note =
      engine->offsets()->Committed({std::string(kLineageGroup), std::string(kLineageNote), 0});
  return note.has_value() ? std::optional(note->metadata) : std::nullopt;
}

// Stores the note unless it exists. Fails like a write.
inline absl::Status StoreLineage(Engine* engine) {
  return engine->Mutate([&](auto& mutations) {
    // A replica that is writable has applied the notes of all earlier leaders.
    absl::Status writable = mutations.CheckWritable();
    if (!writable.ok() || StoredLineage(engine).has_value()) return writable;
    const TopicPartitionOffset note = {.topic = std::string(kLineageNote),
                                       .metadata = engine->log_id().ToBase64()};
    return mutations.ChangeNotes(kLineageGroup, {&note, 1});
  });
}

// For a replica, whose own ID is not the lineage: checks periodically until the note exists, and
// stores it if this is the leader and the log has a topic. The backups and read-only opens of all
// replicas then have it, even if no process has asked the leader for it. Needs no Call.
inline void StoreLineageSoon(Engine* engine) {
  static constexpr absl::Duration kInterval = absl::Seconds(10);
  const auto task = std::make_shared<Scheduler::TaskId>();
  *task = engine->scheduler()->Add([engine, task] {
    if (!engine->applier().IsEmpty()) StoreLineage(engine).IgnoreError();
    if (!StoredLineage(engine).has_value()) engine->scheduler()->Schedule(*task, kInterval);
  });
  engine->scheduler()->Schedule(*task, kInterval);
}

}  // namespace eventlog::inline v1::internal
