// Finds the end offset of a rolled segment without reading its records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "eventlog/file_system.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

// Returns the position of the last batch in the segment's offset index, or of the first batch if
// the index is empty. Returns nullopt if the index is missing or unreadable, or records a segment
// size other than `segment_bytes`. Like every index entry, the position must be verified before
// use.
std::optional<int64_t> LastIndexedPosition(FileSystem* file_system,
                                           const std::string& partition_directory,
                                           const SegmentName& segment, int64_t segment_bytes);

// Returns the offset after the last batch, by reading the batch headers from `position` on. Returns
// nullopt if they are corrupt or unreadable, or the batches do not end exactly at `segment_bytes`.
std::optional<int64_t> ReadEndOffset(File* file, uint64_t identity_seed, int64_t position,
                                     int64_t segment_bytes);

}  // namespace eventlog::inline v1::internal
