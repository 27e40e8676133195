#include "engine/offsets/reservation_expiry.h"

#include <map>
#include <utility>
#include <vector>

#include "engine/offsets/group_offsets.h"
#include "group/holds.h"
#include "group/reservations.h"

namespace eventlog::inline v1::internal {

void ExpireReservationsLater(Engine* engine) {
  std::map<int64_t, std::vector<CommittedOffset>> by_timeout;
  for (CommittedOffset& note : Reservations(*engine->offsets())) {
    by_timeout[note.value.offset].push_back(std::move(note));
  }
  for (auto& entry : by_timeout) {
    const Scheduler::TaskId task = engine->scheduler()->Add(
        [engine, notes = std::move(entry.second)] { EndReservations(engine, notes); });
    engine->scheduler()->Schedule(task, absl::Milliseconds(entry.first));
  }
}

void EndReservations(Engine* engine, absl::Span<const CommittedOffset> notes) {
  if (engine->role().get() != Role::kWriter) return;
  for (const CommittedOffset& note : notes) {
    const auto current = engine->offsets()->Committed(note.key);
    if (!current.has_value() || current->metadata != note.value.metadata) continue;
    const TopicPartitionOffset deletion = {note.key.topic, note.key.partition, kDeletesNote};
    if (engine->groups()->ChangeNotes(note.key.group, {&deletion, 1}).ok()) continue;
    // The group must continue, because only its workers may be able to free a full disk.
    engine->offsets()->Join(note.value.metadata).IgnoreError();
  }
  if (!engine->shares()->is_held()) engine->ResumeGroups();
}

}  // namespace eventlog::inline v1::internal
