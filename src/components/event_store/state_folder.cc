// Loads an aggregate from its snapshot and its later events.
#include <optional>

#include "base/error.h"
#include "event_store/command_attempt.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/validation.h"
#include "eventlog/internal/typed_events.h"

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

// Returns the version of the restored state, or kNoStream if there is no usable snapshot.
absl::StatusOr<int64_t> Restore(const StateFolder& folder, CommandAttempt* attempt,
                                std::string_view stream) {
  if (folder.snapshot_every == 0 || attempt->buffers_reads()) return kNoStream;
  Store* const store = attempt->store();
  const std::optional<Snapshot> snapshot =
      store->snapshots().Find(attempt->view(), stream, folder.snapshot_format);
  if (!snapshot.has_value()) return kNoStream;
  if (snapshot->version > attempt->view().head) {
    // Starting over is cheaper than reading the whole stream. Only the first attempt does so,
    // because a slow command that only reads would otherwise never finish.
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView now, store->View());
    if (snapshot->version > now.head || !attempt->is_first()) return kNoStream;
    return attempt->Restart("the stream has changed");
  }
  const RecordSelector selector = SelectorOfStream(stream);
  EventPage last;
  EVENTLOG_RETURN_IF_ERROR(PageReader(store, {&selector, 1}, &last)
                               .ReadAt(attempt->view(), {.after = snapshot->version - 1,
                                                         .before = snapshot->version + 1}));
  const bool is_valid = !last.empty() &&
                        absl::ToUnixMillis(last[0].timestamp()) == snapshot->timestamp_ms &&
                        folder.deserialize(snapshot->state);
  return is_valid ? snapshot->version : kNoStream;
}

}  // namespace

absl::StatusOr<int64_t> StateFolder::Load(const EventStore& store, Command& command,
                                          std::string_view stream) const {
  CommandAttempt* const attempt = command.attempt_;
  if (store.state_ == nullptr || store.state_->id() != attempt->store()->id()) {
    return internal::MakeError(ErrorReason::kWrongLog,
                               "the command belongs to another event store");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckName("the stream name", stream));
  EVENTLOG_RETURN_IF_ERROR(CheckSnapshotOptions(*this));
  Snapshot loaded;
  EVENTLOG_ASSIGN_OR_RETURN(loaded.version, Restore(*this, attempt, stream));
  int64_t applied = 0;
  absl::Time timestamp;
  EVENTLOG_RETURN_IF_ERROR(
      attempt->Read({{.stream = std::string(stream)}}, loaded.version, [&](const EventView& event) {
        ++applied;
        loaded.version = event.position();
        timestamp = event.timestamp();
        return apply(event);
      }));
  if (snapshot_every > 0 && applied >= snapshot_every && store.state_->log().CheckWritable().ok()) {
    loaded.timestamp_ms = absl::ToUnixMillis(timestamp);
    Snapshots& snapshots = store.state_->snapshots();
    if (std::optional<std::string> bytes = serialize()) {
      loaded.state = *std::move(bytes);
      snapshots.Save(attempt->view(), stream, snapshot_format, loaded);
    } else {
      snapshots.RecordError(
          stream, Invalid("it decodes to another state; its Serde omits a member, or rounds one"));
    }
  }
  return loaded.version;
}

}  // namespace eventlog::inline v1::event_store_internal
