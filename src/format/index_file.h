// The offset index and the time index of a segment. Both are sparse and can be rebuilt from
// the segment. Readers never trust them: they verify each entry that they use against the batch
// that it points to.
//
//       0  u32  magic          "ELOI" or "ELTI"
//       4  u16  version        1
//       6  u16  header_bytes   48
//       8  i64  base_offset    of the segment
//      16  i64  segment_bytes  the size of the indexed data; for a rolled segment, of its file
//      24  u32  entry_count
//      28  i32  leader_epoch   of the last indexed batch of an active segment; otherwise 0
//      32  u64  body_hash      over the entries
//      40  u64  header_hash    over [0, 40)
//
// then the entries, to the end of the file. Both columns are strictly increasing.
//
//       0  i64  key    offset index: a batch's base offset
//                      time index: the largest timestamp (ms) up to and including a batch
//       8  i64  value  offset index: that batch's position; time index: its offset
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kOffsetIndexFormat = {"offset index", Magic("ELOI"), 1, 48};
inline constexpr HeaderFormat kTimeIndexFormat = {"time index", Magic("ELTI"), 1, 48};
inline constexpr std::size_t kIndexHeaderBytes = kOffsetIndexFormat.header_bytes;
inline constexpr std::size_t kIndexEntryBytes = 16;

struct IndexEntry {
  int64_t key = 0;    // offset index: an offset; time index: a timestamp in ms
  int64_t value = 0;  // offset index: a file position; time index: an offset
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

struct IndexFile {
  int64_t base_offset = 0;
  int64_t segment_bytes = 0;
  std::vector<IndexEntry> entries;
  int32_t leader_epoch = 0;
  friend bool operator==(const IndexFile&, const IndexFile&) = default;
};

std::string EncodeIndexFile(const IndexFile& index, const HeaderFormat& format, uint64_t seed);
// Fails with DataLoss (kCorruptData) if the checksum or the entry count is wrong, or the entries
// are not ascending. Fails with Unimplemented (kNewerFormat) for a newer format version.
absl::StatusOr<IndexFile> DecodeIndexFile(std::string_view bytes, const HeaderFormat& format,
                                          uint64_t seed);

}  // namespace eventlog::inline v1::internal
