// The key index of the start of an active segment. With it, the first key lookup of a process reads
// only the records that follow. The writer replaces the file as the segment grows, and the complete
// index supersedes it. It is optional, and readers never rebuild it.
#pragma once

#include <cstdint>
#include <memory>

#include "segment/key_index.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

struct PartialKeyIndex {
  std::shared_ptr<Segment> segment;
  std::shared_ptr<KeyIndex> keys;  // fails with NotFound if the file was replaced or is corrupt
  KeyIndexHeader header;
  int64_t end_offset = 0;  // of the records that it covers
};

// Returns null unless the file exists and matches the segment's data.
std::shared_ptr<const PartialKeyIndex> OpenPartialKeyIndex(const std::shared_ptr<Segment>& segment);

// Whether reading this much would noticeably delay a lookup. The limits are an eighth of a
// default segment, whose partial index is therefore written at most eight times.
inline bool IsWorthIndexing(int64_t offsets, int64_t bytes) {
  return offsets >= 1 << 15 || bytes >= 8 << 20;
}

// Writes the file if enough records below `end_offset` are not covered. Returns whether it was
// written. The caller must prevent the removal of the segment.
bool UpdatePartialKeyIndex(const std::shared_ptr<Segment>& segment, int64_t end_offset);

}  // namespace eventlog::inline v1::internal
