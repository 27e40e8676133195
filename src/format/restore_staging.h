// The name of the directory in which a restore assembles a log.
#pragma once

#include <string_view>

namespace eventlog::inline v1::internal {

// A subdirectory of the target has this name if the target exists. Otherwise it is appended to the
// target's own name. A restore deletes its contents, so no user should choose it for a backup.
inline constexpr std::string_view kRestoreStagingName = ".eventlog-restore.tmp";

}  // namespace eventlog::inline v1::internal
