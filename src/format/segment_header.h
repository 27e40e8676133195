// The first bytes of every segment file. The batches follow without gaps. While the segment is
// active, zeros follow them up to the preallocated size.
//
//       0  u32   magic         "ELSG"
//       4  u16   version       1
//       6  u16   header_bytes  56
//       8  uuid  topic_uuid    generated when the topic was created
//      24  i32   partition
//      28  u32   reserved      0
//      32  i64   base_offset   the file's name begins with it
//      40  i64   created_ms    Unix time of its first append, by the log's clock; 0: unknown
//      48  u64   header_hash   over [0, 48), seed 0
//
// Retention uses created_ms. A compacted segment inherits the value from the first segment that it
// replaces. In a segment that a repair has rewritten, it is 0.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "format/identity.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kSegmentFormat = {"segment", Magic("ELSG"), 1, 56};
inline constexpr int64_t kSegmentHeaderBytes = kSegmentFormat.header_bytes;

struct SegmentHeader {
  PartitionIdentity identity;
  int64_t base_offset = 0;
  int64_t created_ms = 0;
  friend bool operator==(const SegmentHeader&, const SegmentHeader&) = default;
};

std::string EncodeSegmentHeader(const SegmentHeader& header);
// Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat). Unlike other checksums in a
// segment, the header's is not seeded with the partition's identity, because a reader learns that
// identity from this header.
absl::StatusOr<SegmentHeader> DecodeSegmentHeader(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
