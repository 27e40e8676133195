// Finds the offset at which a finished segment ends, without reading its records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "eventlog/file_system.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

// The position of the last batch that the segment's offset index lists, or of the first batch if
// the index is empty. nullopt: the index is missing or unreadable, or the segment's size is not
// `segment_bytes`. Like every index entry, the position must be verified before use.
std::optional<int64_t> LastIndexedPosition(FileSystem* file_system,
                                           const std::string& partition_directory,
                                           const SegmentName& segment, int64_t segment_bytes);

// The offset after the last batch, from the batch headers at `position` and after it. nullopt:
// these headers are corrupt or unreadable, or the batches do not end exactly at `segment_bytes`.
std::optional<int64_t> ReadEndOffset(File* file, uint64_t identity_seed, int64_t position,
                                     int64_t segment_bytes);

}  // namespace eventlog::inline v1::internal
