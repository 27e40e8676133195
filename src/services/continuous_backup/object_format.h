// The names and encodings of the objects in a store.
//
// A *point* is one restore point. It holds the changes since the previous point, and references a
// *base*: a manifest that describes the whole log as of some earlier point, in terms of *chunks* of
// segment bytes. A large point keeps most of its records in chunks too, which are its *parts*. The
// points after a base's own are its *chain*. A *start point* has no changes, and fences the
// previous writer of the store.
//
// Integers are little-endian. A *string* is a u32 length and its bytes. A *chunk reference* encodes
// a chunk's name as four 8-byte fields: `after`, the high and the low half of the XXH3-128
// checksum, and the size. A point begins with a header (format/preamble.h) of 216 bytes with the
// magic `ELBP`, version 2 and seed 0. PointHeader explains its fields:
//
//     8  uuid   log_id
//    24  i64    number, previous, start
//    48  u64    writer
//    56  i64    time_ms (Unix time), interval_ms, keep_ms (the retention period)
//    80  i32    generation, leader_epoch
//    88  u64    state_hash
//    96  i64    checkpoint_point, base.point, base.first_point
//   120  chunk  base.manifest, a chunk reference
//   152  i64    restore_bytes: the number of bytes that a restore downloads
//   160  i64    catalog_point: the last point that stored the catalog because it had changed, or
//               because the point was the first of its writer or base
//   168  i64    unchanged_until_ms
//   176  i64    ordered_from: the first point since the wall clock was last set back
//   184  i64    steady_ms, downtime_ms
//   200  u64    the checksum of the body
//
// A point's *body* follows its header; a start point has no body. The body begins with two lists,
// each with a u32 count. An entry of the first list is a topic ID (i32), a partition (i32) and an
// end offset (i64). If the point contains a copy of the log's checkpoint file, this list has all
// end offsets that are not 0. Otherwise it has the end offsets that have changed since the last
// point with such a copy. The second list contains a chunk reference for each part that was
// uploaded since the base. If a part belongs to point N, its reference has `after` = N - 1.
//
// A *changes* section follows the lists. It begins with two strings, the catalog and the
// checkpoint, each of which may be empty if unchanged. For each changed partition, the section then
// contains the topic ID (i32), the partition number (i32) and a string of batches. A part is
// encoded as a changes section that contains only batches. The batches of a point's parts precede
// the batches in the point itself.
//
// A point of version 1 lacks the two lists in the body, and the header fields at positions 160 to
// 199. Such a point never builds on a base that an earlier writer uploaded.
//
// A manifest consists of a u16 version (1), a string that contains a changes section, and then a
// list of segments. Each segment is described by the numbers in its path: topic ID (i32), partition
// (i32), base offset (i64), end offset (i64) and pass (i32). A u32 count and that many consecutive
// pieces follow. A *piece* is a byte range of the segment file. A piece is described by its size,
// its end offset, the file position and checksum of the last batch header or segment header in it,
// a reference to the chunk that stores the piece, and the piece's position in that chunk. Each
// field except the chunk reference is 8 bytes long. In each partition, the batches in the
// manifest's changes section continue where the segments end.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kPointFormat = {"restore point", Magic("ELBP"), 2, 216};
inline constexpr HeaderFormat kFirstPointFormat = {"restore point", Magic("ELBP"), 1, 176};
inline constexpr HeaderFormat kEncryptedFormat = {"encrypted object", Magic("ELEN"), 1, 64};
inline constexpr char kPointsFolder[] = "points";
inline constexpr char kChunksFolder[] = "chunks";
inline constexpr int64_t kMaxPointNumber = 999'999'999'999;
inline constexpr int64_t kMaxPointTimeMs = int64_t{1} << 53;  // also for periods
inline constexpr int64_t kMaxObjectBytes = INT32_MAX;

struct ChunkRef {
  int64_t after_point = 0;  // the store's newest point when the chunk was uploaded
  uint64_t hash_high = 0;   // XXH3-128 of the chunk
  uint64_t hash_low = 0;
  int64_t bytes = 0;
  friend auto operator<=>(const ChunkRef&, const ChunkRef&) = default;
};

struct BaseRef {
  int64_t point = 0;        // the point whose state the manifest describes
  int64_t first_point = 0;  // the first point that references it
  ChunkRef manifest = {};
};

// A start point repeats the fields of the previous point, from state_hash on.
struct PointHeader {
  int64_t number = 0;
  int64_t previous = 0;  // the last point before this one that is not a start point; 0: none
  int64_t start = 0;     // the start point of its writer
  uint64_t writer = 0;   // a random ID, which makes the points of different writers differ
  Uuid log_id = {};
  int64_t time_ms = 0;
  int64_t interval_ms = 0;
  int64_t keep_ms = 0;
  int32_t generation = 0;
  int32_t leader_epoch = 0;
  uint64_t state_hash = 0;       // see StateHash
  int64_t checkpoint_point = 0;  // the last point that has a checkpoint; 0: none in this generation
  BaseRef base = {};
  int64_t restore_bytes = 0;  // of the base, and of its chain with parts but without start points
  // The last point with a catalog that is not a mere repetition; 0: none in this generation, or
  // unknown (version 1).
  int64_t catalog_point = 0;
  // The time until which the log is known to have had the state of the previous point.
  int64_t unchanged_until_ms = 0;
  // See PointClock for the following fields.
  int64_t ordered_from = 0;  // times increase from this point on
  int64_t steady_ms = 0;
  int64_t downtime_ms = 0;

  bool is_start() const { return start == number; }
  // Returns this point or, for a start point, the one before it; 0 if there is none.
  int64_t last_restorable() const { return is_start() ? previous : number; }
};

struct LogChanges {
  std::optional<CatalogFile> catalog = {};
  std::optional<Checkpoint> checkpoint = {};
  std::map<PartitionKey, std::string> batches = {};  // consecutive batches in the segment format
};

// Lets a reader of one point continue or check its chain without reading the other points. Empty in
// version 1.
struct PointIndex {
  // With a checkpoint, the end offsets of all partitions that have had records. Otherwise those
  // that differ from the point `checkpoint_point`.
  std::map<PartitionKey, int64_t> ends = {};
  // The parts of the chain up to this point, in order. Those of the point N have after_point N - 1.
  std::vector<ChunkRef> parts = {};
};

struct PointBody {
  PointIndex index = {};
  LogChanges changes = {};  // its batches follow those of the point's parts
};

// Consecutive bytes of a segment file that end at a batch boundary.
struct SegmentPiece {
  int64_t bytes = 0;
  int64_t end_offset = 0;
  // The position and checksum of its last header, of a batch or else of the segment. They identify
  // the piece, because the header has a leader epoch and offsets.
  int64_t header_position = 0;
  uint64_t header_hash = 0;
  ChunkRef chunk = {};
  int64_t chunk_position = 0;
};

struct SegmentId {
  PartitionKey partition = {};
  SegmentName name = {};
  friend auto operator<=>(const SegmentId&, const SegmentId&) = default;
};
// The pieces of each segment, by their position in the file.
using SegmentPieces = std::map<SegmentId, std::map<int64_t, SegmentPiece>>;

struct Manifest {
  // Has a catalog and a checkpoint, whose entries describe the ends of `segments`. The batches
  // follow those ends.
  LogChanges changes = {};
  SegmentPieces segments = {};
};

// The numbers in the names count down, so that a listing begins with the newest point.
std::string PointName(int64_t number);
std::optional<int64_t> ParsePointName(std::string_view name);
std::string ChunkName(const ChunkRef& chunk);
std::optional<ChunkRef> ParseChunkName(std::string_view name);
ChunkRef RefOfChunk(int64_t after_point, std::string_view bytes);

// The decoders fail with DataLoss (kCorruptData) or Unimplemented (kNewerFormat). Those of a point
// fail with FailedPrecondition if it is encrypted.
std::string EncodePoint(const PointHeader& header, std::string_view body);
absl::StatusOr<PointHeader> DecodePointHeader(std::string_view bytes);
std::string EncodePointBody(const PointBody& body);
// `bytes` is the whole point.
absl::StatusOr<PointBody> DecodePointBody(std::string_view bytes);
// Whether an object of this size is a start point, of any version. All other points are larger.
bool IsStartPointSize(int64_t bytes);
// These are also the format of a part, which has only batches.
absl::StatusOr<LogChanges> DecodeChanges(std::string_view bytes);
std::string EncodeChanges(const LogChanges& changes);
std::string EncodeManifest(const Manifest& manifest);
absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes);

// Identifies the restorable state of a log: its topics, and the offsets at which each partition
// starts and ends. A partition that is not in `ends` ends at 0.
uint64_t StateHash(const CatalogFile& catalog, const Checkpoint& checkpoint,
                   const std::map<PartitionKey, int64_t>& ends);

}  // namespace eventlog::inline v1::internal
