#include "eventlog/internal/view_notes.h"

#include <utility>
#include <vector>

#include "client/handle_access.h"
#include "client/remote_handles.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "eventlog/status_macros.h"
#include "group/holds.h"

namespace eventlog::inline v1::internal {
namespace {

std::string ViewNotePrefix(std::string_view store) { return "__:view:" + std::string(store) + ":"; }

}  // namespace

absl::StatusOr<ViewNotes> ReadViewNotes(const Log& log, std::string_view store,
                                        std::string_view view) {
  if (auto* const remote = RemoteOf(log)) return remote->ReadViewNotes(store, view);
  Engine* const engine = HandleAccess::State(log).get();
  const ReadingCall call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const std::string prefix = ViewNotePrefix(store);
  ViewNotes notes;
  for (TopicPartitionOffset& note : engine->offsets()->NotesOf(view)) {
    if (!note.topic.starts_with(prefix)) continue;
    notes[note.topic.substr(prefix.size())] = {note.offset, std::move(note.metadata)};
  }
  return notes;
}

absl::Status ChangeViewNotes(Log& log, std::string_view store, std::string_view view,
                             const ViewNoteChanges& changes) {
  if (changes.empty()) return absl::OkStatus();
  if (auto* const remote = RemoteOf(log)) return remote->ChangeViewNotes(store, view, changes);
  Engine* const engine = HandleAccess::State(log).get();
  const Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  std::vector<TopicPartitionOffset> notes;
  for (const auto& [key, note] : changes) {
    notes.push_back({.topic = ViewNotePrefix(store) + key,
                     .offset = note.has_value() ? note->number : kDeletesNote,
                     .metadata = note.has_value() ? note->text : ""});
  }
  return engine->Mutate([&](auto& mutations) {
    EVENTLOG_RETURN_IF_ERROR(mutations.CheckWritable());
    return mutations.ChangeNotes(view, notes);
  });
}

}  // namespace eventlog::inline v1::internal
