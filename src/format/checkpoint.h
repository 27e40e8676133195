// The log's only checkpoint: the place where recovery starts (rules R11, R16). It is replaced
// atomically, as a whole.
//
//       0  u32   magic             "ELCP"
//       4  u16   version           6
//       6  u16   header_bytes      120
//       8  uuid  log_uuid          drawn when the log was created
//      24  u64   generation        rises with every open that may append (R17)
//      32  u64   sequence          the first group that this checkpoint does not cover
//      40  u64   journal_file      the number of the file where that group goes
//      48  u64   journal_position  and where in it
//      56  u64   synced_upto       the last group whose sync had returned
//      64  i32   leader_epoch
//      68  u32   partition_count
//      72  i64   offsets_upto      records of __consumer_offsets below it are in the offsets here
//      80  u64   offset_count
//      88  i64   wall_ms           Unix time by the wall clock when it was made; 0: unknown
//      96  i64   log_ms            the same moment in the log's time, which measures ages
//     104  u64   body_hash         over everything behind the header
//     112  u64   header_hash       over [0, 112)
//
// then partition_count entries, sorted by topic id and partition, each at most once:
//
//       0  i32  topic_id
//       4  i32  partition
//       8  i64  log_start_offset     at most end_offset
//      16  i64  segment_base_offset  the file that must exist; -1: none, there are no records
//      24  i64  position             everything before it in that file is synced
//      32  i64  end_offset           the offset that belongs there; without a file the log start
//      40  i64  newest_append_ms     Unix time of the newest append below end_offset; 0: unknown
//
// then offset_count committed offsets, sorted by group, topic and partition, each at most once and
// without deleted ones. So the records below offsets_upto are neither read again nor kept.
//
//      key and value             as in offset_commit.h, each with a u32 length before it
//      idle_since_ms        i64  since when nobody has used the group, in the log's time; 0: it was
//                                in use, or this is unknown
//
// then what share groups have not finished, sorted by group, topic id and partition. Records of
// __share_group_state from the first two offsets on may be in it too, and are applied again.
//
//      acknowledgements_upto  i64  what partition 0 of __share_group_state says below it is here
//      deliveries_upto        i64  the same for partition 1
//      count                  u64
//      each: key and value    as in share_state.h, with a u32 length before each
//
// then what the transactions of Kafka's clients have done up to `position`:
//
//      count                  u32  of partitions that have had one
//      each: topic_id         i32
//            partition        i32
//            length           u32  of the rest, which is as in transactions.h
//
// A log without transactions has version 5, which ends before them. One without share groups, too,
// has version 4, which ends before those. Older versions lack fields, and the later ones follow
// without a gap. Version 3 has no idle_since_ms. Version 2 also lacks wall_ms and log_ms, so its
// header has 104 bytes. Version 1 also lacks offsets_upto, offset_count, the committed offsets and
// newest_append_ms: its header has 88 bytes, and its entries have 40.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/log_time.h"
#include "base/uuid.h"
#include "format/file_names.h"
#include "format/offset_commit.h"
#include "format/preamble.h"
#include "format/share_state.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kCheckpointFormat = {"checkpoint", Magic("ELCP"), 6, 120};
inline constexpr std::size_t kCheckpointHeaderBytes = kCheckpointFormat.header_bytes;
inline constexpr std::size_t kCheckpointEntryBytes = 48;

// How far one partition is proven to be on disk.
struct PartitionCheckpoint {
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t log_start_offset = 0;
  // The base offset of the segment file that must exist. -1: no file must exist, because the
  // partition has no records or all were deleted.
  int64_t segment_base_offset = -1;
  int64_t position = 0;    // in that file; everything before it is synced
  int64_t end_offset = 0;  // the offset of the next record, at `position`
  // When the newest record below end_offset was appended, by the log's clock. 0: unknown. The
  // decoder accepts any number.
  int64_t newest_append_ms = 0;
  PartitionTransactions transactions = {};  // as the batches before `position` say
  friend bool operator==(const PartitionCheckpoint&, const PartitionCheckpoint&) = default;
};

// How many of a partition's segment files lie wholly below its log start. A crash interrupted their
// removal, and they are ignored (R12). `segments` are in the order of their offsets.
std::size_t CountBelowLogStart(const PartitionCheckpoint& entry,
                               absl::Span<const SegmentName> segments);

struct CommittedOffset {
  OffsetCommitKey key;
  OffsetCommitValue value;
  // Since when nobody has used the group, in the log's time. 0: it was in use, or this is unknown.
  // The decoder accepts any number.
  int64_t idle_since_ms = 0;
  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};

// What a share group has not finished of one partition.
struct ShareSnapshot {
  ShareStateKey key;
  std::vector<ShareRange> unfinished;  // in order; an offset that is in none is finished
  friend bool operator==(const ShareSnapshot&, const ShareSnapshot&) = default;
};

struct Checkpoint {
  Uuid log_id;
  uint64_t generation = 0;
  uint64_t sequence = 1;
  uint64_t journal_file = 0;
  uint64_t journal_position = 0;
  uint64_t synced_upto = 0;
  int32_t leader_epoch = 0;
  LogMoment made;                               // wall_ms 0: unknown
  std::vector<PartitionCheckpoint> partitions;  // sorted by topic_id, partition
  // The committed offsets that result from all records of __consumer_offsets below offsets_upto,
  // sorted by key.
  int64_t offsets_upto = 0;
  std::vector<CommittedOffset> offsets;
  // The share groups, sorted by key, after all records of __share_group_state below these offsets
  // of its two partitions. Later ones are applied again.
  std::array<int64_t, 2> shares_upto = {};
  std::vector<ShareSnapshot> shares;
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

std::string EncodeCheckpoint(const Checkpoint& checkpoint);
absl::StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
