// Builds the key index of a segment from its data file.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "format/file_names.h"
#include "io/file_cache.h"

namespace eventlog::inline v1::internal {

// Identifies the first `segment_bytes` of a segment, and their key index file.
struct KeyIndexPlace {
  std::string data_path;
  std::string index_path;
  uint64_t identity_seed = 0;
  int64_t base_offset = 0;
  int64_t segment_bytes = 0;
  bool indexes_headers = false;

  std::string partial_path() const { return index_path + std::string(kPartialIndexSuffix); }
};

// Durably writes the index, replacing any older one. Holds at most `max_entries` in memory. More
// are sorted in the new file, which temporarily doubles its size. DataLoss (kCorruptData): the data
// is corrupt. NotFound: the data file does not exist.
absl::Status BuildKeyIndex(FileCache* files, const KeyIndexPlace& place,
                           std::size_t max_entries = std::size_t{1} << 19);

// Returns the 8 bytes at `position` in the segment file. A key index stores this value, so that a
// change to the segment can be detected.
absl::StatusOr<uint64_t> ReadMark(File* data, int64_t position);

}  // namespace eventlog::inline v1::internal
