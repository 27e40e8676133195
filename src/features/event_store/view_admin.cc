// Implements the methods of EventStore that rebuild and drop views.

#include "base/error.h"
#include "event_store/command_attempt.h"
#include "event_store/validation.h"
#include "event_store/view_releases.h"
#include "eventlog/event_store.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

absl::Status CheckViewCanChange(event_store_internal::Store* store, std::string_view view) {
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckUsable(store));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckName("the name of the view", view));
  EVENTLOG_RETURN_IF_ERROR(store->log().CheckWritable());
  return CheckNameIsFree(store, view);
}

}  // namespace

absl::Status EventStore::RebuildView(std::string_view name, int32_t version) const {
  using event_store_internal::Release;
  EVENTLOG_RETURN_IF_ERROR(CheckViewCanChange(state_.get(), name));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckAtLeast("version", version, 0));
  EVENTLOG_ASSIGN_OR_RETURN(const auto releases,
                            event_store_internal::ViewReleases::Load(state_.get(), name));
  const int64_t wanted = version == 0 ? releases.WantedVersion() : version;
  internal::ViewNoteChanges changes = {{event_store_internal::kRebuildNote, {{wanted}}}};
  bool has_started = false;
  bool can_reset = false;
  for (const Release& release : releases.started) {
    if (release.version > wanted) changes[release.NoteKey()] = std::nullopt;
    has_started |= release.version == wanted;
    can_reset |= release.version == wanted && release.can_reset;
  }
  if (can_reset) return internal::ChangeViewNotes(state_->log(), state_->name(), name, changes);
  const std::string failure =
      fmt::format("cannot rebuild the view {} of the event store {}", name, state_->name());
  if (!has_started) {
    return internal::MakeError(
        ErrorReason::kUnknownGroup,
        fmt::format("{}: no process has started it{}", failure,
                    version == 0 ? "" : fmt::format(" with version {}", version)));
  }
  return internal::MakeError(ErrorReason::kConfigMismatch,
                             failure +
                                 ": it has no reset handler. Add one, or else stop the view, "
                                 "empty its tables and drop it");
}

// The group goes first, because its deletion fails while the view is running.
absl::Status EventStore::DropView(std::string_view name, ViewDatabase* database) const {
  EVENTLOG_RETURN_IF_ERROR(CheckViewCanChange(state_.get(), name));
  const std::string full_name = fmt::format("{}/{}", state_->name(), name);
  absl::Status status = state_->log().DeleteGroup(name);
  if (status.ok() || ReasonOf(status) == ErrorReason::kUnknownGroup) {
    status = database == nullptr ? absl::OkStatus() : database->Drop(full_name);
  }
  return status.ok() ? status : internal::Annotate(status, "cannot drop the view " + full_name);
}

}  // namespace eventlog::inline v1
