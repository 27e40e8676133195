// The `events` subcommands, for event stores. See commands.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/output.h"
#include "eventlog/event_store.h"

namespace eventlog::inline v1::cli {

struct EventsCommand {
  std::string directory = {};
  std::string store = {};
  bool json = false;
};
absl::StatusOr<int> RunEventsList(const EventsCommand& command, Output* output);
// Exits with 1 if an erasure is overdue.
absl::StatusOr<int> RunEventsDescribe(const EventsCommand& command, Output* output);
absl::StatusOr<int> RunEventsErasures(const EventsCommand& command, Output* output);
absl::StatusOr<int> RunEventsFinishErasures(const EventsCommand& command, Output* output);
absl::StatusOr<int> RunEventsExport(const EventsCommand& command, Output* output);

struct EventNamesCommand : EventsCommand {
  NameQuery query = {};
};
absl::StatusOr<int> RunEventNames(const EventNamesCommand& command, Output* output);

struct EventsReadCommand : EventsCommand {
  EventFilter filter = {};  // empty: all events
  EventRange range = {.limit = INT64_MAX};
};
absl::StatusOr<int> RunEventsRead(const EventsReadCommand& command, Output* output);

struct EventsEraseCommand : EventsCommand {
  std::vector<std::string> streams = {};
  std::vector<std::string> tags = {};
  std::string within = {};  // a duration; empty: the files are rewritten now
  bool dry_run = false;
};
// Exits with 1, and erases nothing, if a name matches no event.
absl::StatusOr<int> RunEventsErase(const EventsEraseCommand& command, Output* output);

struct EventsRebuildCommand : EventsCommand {
  std::string view = {};
  int32_t version = 0;  // 0: the highest
};
absl::StatusOr<int> RunEventsRebuild(const EventsRebuildCommand& command, Output* output);

struct EventsImportCommand : EventsCommand {
  std::string file = {};  // empty: standard input
  std::vector<std::string> configs = {};
  bool renumber = false;
};
absl::StatusOr<int> RunEventsImport(const EventsImportCommand& command, Output* output);

}  // namespace eventlog::inline v1::cli
