// An entry of an event store as one line of JSON. docs/reference/event-rules.md lists the members.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "event_store/archive.h"

namespace eventlog::inline v1::cli {

using event_store_internal::ArchiveEntry;

// Appends the line, with its newline.
void AppendEntry(const ArchiveEntry& entry, std::string* to);
// InvalidArgument, which names any unknown member.
absl::StatusOr<ArchiveEntry> EntryFromJson(std::string_view line);

}  // namespace eventlog::inline v1::cli
