// The notes of a view's group in the log, through which the processes that run the view agree on
// its version. The event store's view_releases.h specifies them. Not part of the public API.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct ViewNote {
  int64_t number = 0;  // 0 or more
  std::string text = {};
};
using ViewNotes = std::map<std::string, ViewNote>;
using ViewNoteChanges = std::map<std::string, std::optional<ViewNote>>;  // nullopt deletes the note

// Sees every change that has returned. Errors and blocking as Log::CommittedOffsets.
[[nodiscard]] absl::StatusOr<ViewNotes> ReadViewNotes(const Log& log, std::string_view store,
                                                      std::string_view view);
// Atomic and durable. Any process may call it, whether or not it is a member of the group. Errors
// and blocking as Log::Write.
[[nodiscard]] absl::Status ChangeViewNotes(Log& log, std::string_view store, std::string_view view,
                                           const ViewNoteChanges& changes);

}  // namespace eventlog::inline v1::internal
