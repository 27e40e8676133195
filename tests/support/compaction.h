// Replaces segments like the log's compaction does.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/status_macros.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "partition/segment_rewriter.h"
#include "segment/segment_scan.h"

namespace eventlog::test {

// Rewrites the segments without the records for whose offsets `drops` returns true.
template <typename Drops>
absl::StatusOr<std::shared_ptr<internal::Segment>> RewriteWithout(
    internal::FileCache* files, absl::Span<const std::shared_ptr<internal::Segment>> segments,
    Drops drops) {
  std::vector<internal::RewriteSource> sources;
  for (const auto& segment : segments) {
    internal::RewriteSource& source = sources.emplace_back(internal::RewriteSource{segment});
    for (int64_t offset = segment->base_offset(); offset < segment->next_offset(); ++offset) {
      const int64_t delta = offset - segment->base_offset();
      if (drops(offset)) source.superseded.push_back(static_cast<uint32_t>(delta));
    }
  }
  internal::SegmentRewriter rewriter(files, std::move(sources), {});
  EVENTLOG_RETURN_IF_ERROR(rewriter.Copy(INT64_MAX).status());
  return rewriter.Finish();
}

// Replaces all but the last segment of a partition with one segment that omits the dropped records.
// The log must be closed.
template <typename Drops>
absl::Status CompactClosed(FileSystem* file_system, const std::string& partition_directory,
                           Drops drops) {
  internal::FileCache files(file_system, 100, 100);
  EVENTLOG_ASSIGN_OR_RETURN(const auto names, file_system->List(partition_directory));
  const std::vector<internal::SegmentName> segments = internal::FindSegments(names).names;
  std::vector<std::shared_ptr<internal::Segment>> old;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                              files.Open(internal::SegmentPath(partition_directory, segments[i])));
    EVENTLOG_ASSIGN_OR_RETURN(const auto header, internal::ReadSegmentHeader(file.get()));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, file->Size());
    old.push_back(internal::Segment::Adopt(&files,
                                           {partition_directory, header.identity, segments[i]},
                                           bytes, segments[i + 1].base_offset, /*sealed=*/true));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto replacement, RewriteWithout(&files, old, drops));
  EVENTLOG_RETURN_IF_ERROR(
      internal::DurableRename(file_system, replacement->path() + ".tmp", replacement->path()));
  for (const auto& segment : old) EVENTLOG_RETURN_IF_ERROR(segment->Remove());
  return absl::OkStatus();
}

}  // namespace eventlog::test
