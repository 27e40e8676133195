// Input: one line of an event store's export. Printing and parsing it again must change nothing.
#include <string>

#include "cli/event_json.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(event_line) {
  absl::StatusOr<cli::ArchiveEntry> entry = cli::EntryFromJson(input);
  if (!entry.ok()) return Outcome::kRejected;
  entry->position = entry->position.value_or(0);
  if (auto* const event = std::get_if<event_store_internal::ArchivedEvent>(&entry->content)) {
    event->commit_position = event->commit_position.value_or(0);
  }
  std::string first;
  cli::AppendEntry(*entry, &first);
  entry = cli::EntryFromJson(first);
  EVENTLOG_ASSERT(entry.ok());
  std::string second;
  cli::AppendEntry(*entry, &second);
  EVENTLOG_ASSERT(first == second);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
