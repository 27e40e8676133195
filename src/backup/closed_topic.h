// Changes a managed topic of a log that is not open.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "backup/cut.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Durably appends a gap of `offsets` to the topic (see partition/restore_gap.h), and updates
// `checkpoint` in memory. The next recovery finds the gap even if that checkpoint is not
// written. All records must be in segments, as after a clean close, and the caller must hold the
// directory's lock. Fails like recovery.
absl::Status AddRestoreGap(FileSystem* file_system, const std::string& directory,
                           const CatalogTopic& topic, int32_t offsets, int64_t now_ms,
                           Checkpoint* checkpoint);

}  // namespace eventlog::inline v1::internal
