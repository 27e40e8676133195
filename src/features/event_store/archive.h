// Exports and imports a store with its positions. The CLI converts the entries to JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "eventlog/event_store.h"

namespace eventlog::inline v1::event_store_internal {

class Store;

// The first entry.
struct ArchiveBegin {
  bool has_restores = false;
  std::string store_id = {};  // empty: unknown
};
struct ArchivedEvent {
  NewEvent event = {};
  std::string command_id = {};
  std::optional<int64_t> commit_position = {};  // not set: the event ends its own commit
};
// A command that has no event, or whose last event is erased.
struct ArchivedCommand {
  std::string id = {};
  std::optional<int64_t> result = {};  // not set: the position of the entry
  std::string subject_digest = {};     // empty: unknown
};
// The version of a stream from which an erasure has removed some events.
struct ArchivedVersion {
  int64_t last_event = 0;  // the position of the stream's last remaining event
  int64_t version = 0;
};
// The record after the positions that a restore has skipped.
struct ArchivedRestore {
  int64_t last_kept = kStartPosition;
};
// The last entry. Its position is the head.
struct ArchiveEnd {};

struct ArchiveEntry {
  std::optional<int64_t> position = {};  // not set: the next one
  std::optional<absl::Time> time = {};   // not set: now
  std::variant<ArchiveBegin, ArchivedEvent, ArchivedCommand, ArchivedVersion, Erasure,
               ArchivedRestore, ArchiveEnd>
      content = {};
};

ArchiveEntry EntryOf(const EventView& event);

// Visits the entries in order, without hidden events. If erasures begin in the meantime, it
// continues past their notices, so that an import removes the events that were visited too early.
absl::Status ExportStore(const EventStore& store,
                         absl::FunctionRef<absl::Status(const ArchiveEntry&)> visit);

// Appends entries to a store. It fills unused positions with empty records. Not thread-safe.
class StoreImporter {
 public:
  // The store must end at `end`. If anything else appends to it, the import fails.
  StoreImporter(const EventStore& store, int64_t end);

  // The next free position.
  int64_t end() const { return written_ + std::ssize(pending_); }
  // InvalidArgument, also for an event with the command ID of an earlier entry. For
  // ArchivedRestore, it only fills the positions up to `last_kept`; the caller must then skip the
  // others (see AddRestoreGap), and continue with a new importer.
  absl::Status Add(const ArchiveEntry& entry);
  // Completes the last commit, and writes the pending entries.
  absl::Status Finish();
  // Lets the views of the exported store continue on this one. Call it after Finish, if the import
  // has kept the positions. With an empty ID, those of any store can.
  absl::Status KeepViewsOf(std::string_view store_id);

 private:
  absl::Status Flush();
  absl::Status Append(Record record);
  absl::Status CheckUnused(const std::string& command_id) const;
  absl::Status FillUpTo(int64_t position);
  absl::StatusOr<Record> RecordOf(const ArchivedEvent& archived, int64_t position);

  const std::shared_ptr<Store> store_;
  int64_t written_;
  std::vector<Record> pending_;
  std::size_t pending_bytes_ = 0;
  std::unordered_set<std::string> pending_ids_;
  int64_t commit_first_ = 0;  // the positions of the last event's commit
  int64_t commit_last_ = kStartPosition;
  std::optional<int64_t> exported_head_;
};

}  // namespace eventlog::inline v1::event_store_internal
