// Lists the segments of a partition that another process or thread may be modifying.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

// Returns a partition's segments in offset order, except those that compaction has replaced.
// Returns an empty list if the directory does not exist. During a concurrent compaction, a
// directory listing may miss both the new file and the files that it replaces, so the listing is
// repeated until two results match.
absl::StatusOr<std::vector<SegmentName>> ListSegments(FileSystem* file_system,
                                                      const std::string& partition_directory);

}  // namespace eventlog::inline v1::internal
