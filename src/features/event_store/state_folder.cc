#include "eventlog/internal/state_folder.h"

#include <optional>

#include "base/error.h"
#include "event_store/command_attempt.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/stream_version.h"
#include "event_store/validation.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

absl::Status CheckSnapshotOptions(const StateFolder& folder) {
  if (folder.snapshot_every <= 0) return CheckAtLeast("snapshot_every", folder.snapshot_every, 0);
  if (folder.serialize == nullptr) return Invalid("snapshot_every needs a state that has a Serde");
  if (folder.snapshot_format.empty()) {
    return Invalid("snapshot_every needs a snapshot_format, such as \"Account/1\"");
  }
  return CheckName("snapshot_format", folder.snapshot_format);
}

// Returns whether the attempt can continue from a state that ends with this event.
absl::StatusOr<bool> CanContinue(CommandAttempt* attempt, std::string_view stream,
                                 const StreamMark& mark) {
  Store* const store = attempt->store();
  if (mark.position > attempt->view().head) {
    // Starting over is cheaper than reading the whole stream. Only the first attempt does so,
    // because a slow command that only reads would otherwise never finish.
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView now, store->View());
    if (mark.position > now.head || !attempt->is_first()) return false;
    return attempt->Restart("the stream has changed");
  }
  // The timestamp reveals that a repair has replaced the event.
  const RecordSelector selector = SelectorOfStream(stream);
  EventPage last;
  EVENTLOG_RETURN_IF_ERROR(
      PageReader(store, {&selector, 1}, &last)
          .ReadAt(attempt->view(), {.after = mark.position - 1, .before = mark.position + 1}));
  return !last.empty() && absl::ToUnixMillis(last[0].timestamp()) == mark.timestamp_ms;
}

// Chooses the state to which the later events are applied.
absl::Status ChooseStart(const StateFolder& folder, CommandAttempt* attempt,
                         std::string_view stream, StreamMark* mark) {
  const StoreView& view = attempt->view();
  if (mark->position != kNoStream) {
    if (!attempt->buffers_reads() && mark->last_erasure == view.last_erasure) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_valid, CanContinue(attempt, stream, *mark));
      if (is_valid) return absl::OkStatus();
    }
    folder.reset();
    *mark = {};
  }
  if (folder.snapshot_every == 0 || attempt->buffers_reads()) return absl::OkStatus();
  const std::optional<Snapshot> snapshot =
      attempt->store()->snapshots().Find(view, stream, folder.snapshot_format);
  if (!snapshot.has_value()) return absl::OkStatus();
  const StreamMark saved = {snapshot->version, snapshot->timestamp_ms, view.last_erasure};
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_valid, CanContinue(attempt, stream, saved));
  if (is_valid && folder.deserialize(snapshot->state)) *mark = saved;
  return absl::OkStatus();
}

void SaveSnapshot(const StateFolder& folder, CommandAttempt* attempt, std::string_view stream,
                  const StreamMark& mark) {
  Snapshots& snapshots = attempt->store()->snapshots();
  std::optional<std::string> bytes = folder.serialize();
  if (!bytes.has_value()) {
    return snapshots.RecordError(
        stream, Invalid("it decodes to another state; its Serde omits a member, or rounds one"));
  }
  snapshots.Save(attempt->view(), stream,
                 {std::string(folder.snapshot_format), mark.position, mark.timestamp_ms,
                  mark.last_erasure, *std::move(bytes)});
}

}  // namespace

absl::Status StateFolder::Load(const EventStore& store, Command& command, std::string_view stream,
                               StreamMark* mark) const {
  CommandAttempt* const attempt = command.attempt_;
  if (Store::Of(store) == nullptr || Store::Of(store)->id() != attempt->store()->id()) {
    return internal::MakeError(ErrorReason::kWrongLog,
                               "the command belongs to another event store");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckName("the stream name", stream));
  EVENTLOG_RETURN_IF_ERROR(CheckSnapshotOptions(*this));
  EVENTLOG_RETURN_IF_ERROR(ChooseStart(*this, attempt, stream, mark));
  const auto advance = [&](const EventView& event) {
    EVENTLOG_RETURN_IF_ERROR(apply(event));
    *mark = {event.position(), absl::ToUnixMillis(event.timestamp()), attempt->view().last_erasure,
             mark->unsaved_events + 1};
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(
      attempt->Read({{.stream = std::string(stream)}}, mark->position, advance));
  mark->last_erasure = attempt->view().last_erasure;
  // A version is kept with the state, unless it comes from a rehearsal at an earlier head.
  if (!mark->has_final_version || attempt->is_rehearsal()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        mark->version, VersionOf(*attempt->store(), attempt->view(), stream, mark->position));
    mark->has_final_version = !attempt->is_rehearsal() && mark->position != kNoStream;
  }
  if (snapshot_every > 0 && mark->unsaved_events >= snapshot_every && !attempt->is_rehearsal() &&
      attempt->store()->log().CheckWritable().ok()) {
    SaveSnapshot(*this, attempt, stream, *mark);
    mark->unsaved_events = 0;
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
