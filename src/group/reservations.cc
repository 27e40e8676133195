#include "group/reservations.h"

#include <string>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

bool Reserves(const OffsetStore& offsets, std::string_view topic, std::string_view session) {
  return topic.starts_with(kRemoteNote) && !offsets.IsActive(session) &&
         !offsets.IsActive(kOnlookerMark);
}

}  // namespace

std::vector<CommittedOffset> Reservations(const OffsetStore& offsets) {
  std::vector<CommittedOffset> notes = offsets.Notes();
  std::erase_if(notes, [&offsets](const CommittedOffset& note) {
    return !Reserves(offsets, note.key.topic, note.value.metadata);
  });
  return notes;
}

bool IsReserved(const OffsetStore& offsets, std::string_view group) {
  return !CheckNotReserved(offsets, group, Assignor::kExclusive).ok();
}

absl::Status CheckNotReserved(const OffsetStore& offsets, std::string_view group,
                              Assignor assignor) {
  for (const TopicPartitionOffset& note : offsets.NotesOf(group)) {
    const bool excludes = assignor == Assignor::kExclusive || note.partition == 1;
    if (!excludes || !Reserves(offsets, note.topic, note.metadata)) continue;
    return MakeError(ErrorReason::kGroupActive,
                     "group " + std::string(group) +
                         " has a consumer on another machine, which keeps it until it has "
                         "reconnected or its session_timeout has passed");
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
