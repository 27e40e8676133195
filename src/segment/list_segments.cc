#include "segment/list_segments.h"

#include <utility>

#include "eventlog/status_macros.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::vector<SegmentName>> ListSegments(FileSystem* file_system,
                                                      const std::string& partition_directory) {
  std::vector<SegmentName> segments;
  for (int i = 0; i < kMaxReadAttempts; ++i) {
    const auto names = file_system->List(partition_directory);
    if (absl::IsNotFound(names.status())) return std::vector<SegmentName>();
    EVENTLOG_RETURN_IF_ERROR(names);
    std::vector<SegmentName> again = FindSegments(*names).names;
    if (i > 0 && again == segments) break;
    segments = std::move(again);
  }
  return segments;
}

}  // namespace eventlog::inline v1::internal
