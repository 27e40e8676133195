// Conditions, and the reads and writes of one command. See EventStore::Append and Execute.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/event_store/event.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
class CommandAttempt;
class CommandStates;
struct StateFolder;
}  // namespace event_store_internal

// An append condition, as in the Dynamic Consistency Boundary specification.
struct EventCondition {
  EventQuery fail_if_events_match = {};  // empty: any event
  // Events up to this position are ignored. Default: none are. At most the head of the store.
  int64_t after = kStartPosition;
  // Also fails if any erasure began after `after`, which may have removed events that the caller
  // has read. `after` must then be an EventPage::checkpoint, not the position of an event.
  bool fail_if_erased = false;
};

// Options of EventStore::Append.
struct EventAppendOptions {
  // If an append with this ID has succeeded before, nothing is checked or stored, and its position
  // is returned. If that append lacks one of these events, the ID was reused: InvalidArgument, with
  // that position as ActualOffset. Events are compared by type and stream, or without a stream, by
  // type and tags. IDs are unique in the whole store, and never expire. Empty: no ID.
  std::string command_id = {};
  std::vector<EventCondition> conditions = {};  // all must hold
  // Jobs, offsets and records of other topics, which are stored atomically with the events.
  const WriteBatch* with = nullptr;
};

// The result of an append or a command.
struct CommitResult {
  // The position of the last event, and so the new version of that event's stream. Without events,
  // a position that no earlier commit exceeds.
  int64_t position = kStartPosition;
  bool is_duplicate = false;  // the command ID was stored before, and `position` is the original
};

// One attempt of EventStore::Execute, valid during the call of its handler. All reads see the store
// as of the attempt's start. Only the states of Aggregates include the events that the attempt has
// appended. Not thread-safe.
class Command {
 public:
  Command(const Command&) = delete;
  Command& operator=(const Command&) = delete;

  // Calls `visit` for every matching event, in order, and stops at its first error. The view is
  // valid during that call. The command is retried if a matching event is appended before it
  // commits. Errors and blocking as EventStore::Read; also Aborted, which the handler should return
  // like any error. After an error other than that of `visit`, the attempt cannot commit.
  [[nodiscard]] absl::Status Read(const EventQuery& query,
                                  absl::FunctionRef<absl::Status(const EventView&)> visit);
  // Like Read, but returns only the last matching event, without reading the others. The view is
  // valid until the handler returns.
  [[nodiscard]] absl::StatusOr<std::optional<EventView>> Last(const EventQuery& query);
  // Adds an event to the commit. If the command loads the event's stream with Aggregates, the event
  // is applied to that state before the commit. Execute reports errors. Does not block.
  void Append(NewEvent event);
  // Jobs, offsets and records of other topics to store with the events. Empty in each attempt.
  WriteBatch& batch();

 private:
  friend class event_store_internal::CommandAttempt;
  friend class event_store_internal::CommandStates;
  friend struct event_store_internal::StateFolder;
  explicit Command(event_store_internal::CommandAttempt* attempt) : attempt_(attempt) {}

  event_store_internal::CommandAttempt* const attempt_;
};

}  // namespace eventlog::inline v1
