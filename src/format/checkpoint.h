// The log's single checkpoint, from which recovery starts (rules R11, R16). The whole file is
// replaced atomically.
//
//       0  u32   magic             "ELCP"
//       4  u16   version           7
//       6  u16   header_bytes      120
//       8  uuid  log_uuid          generated when the log was created
//      24  u64   generation        increases with every open for writing (R17)
//      32  u64   sequence          the first group that this checkpoint does not cover
//      40  u64   journal_file      the number of the file that holds, or will hold, that group
//      48  u64   journal_position  the group's position in that file
//      56  u64   synced_upto       the last group whose sync had returned
//      64  i32   leader_epoch
//      68  u32   partition_count
//      72  i64   offsets_upto      records of __consumer_offsets below it are in the offsets here
//      80  u64   offset_count
//      88  i64   wall_ms           Unix time when the checkpoint was made; 0: unknown
//      96  i64   log_ms            the same instant in log time (see log_time.h)
//     104  u64   body_hash         over everything after the header
//     112  u64   header_hash       over [0, 112)
//
// then partition_count entries, sorted by topic id and partition, each at most once:
//
//       0  i32  topic_id
//       4  i32  partition
//       8  i64  log_start_offset     at most end_offset
//      16  i64  segment_base_offset  the file that must exist; -1: none, there are no records
//      24  i64  position             everything before it in that file is synced
//      32  i64  end_offset           the offset at `position`; without a file, the log start
//      40  i64  newest_append_ms     Unix time of the newest append below end_offset; 0: unknown
//
// then offset_count committed offsets, sorted by group, topic and partition, each at most once and
// without deleted ones. Because the checkpoint holds these offsets, the records of
// __consumer_offsets below offsets_upto need not be replayed or retained.
//
//      key and value             as in offset_commit.h, each with a u32 length before it
//      idle_since_ms        i64  log time since which the group has been idle; 0: in use or unknown
//
// then the unfinished records of share groups, sorted by group, topic id and partition. Recovery
// replays __share_group_state from acknowledgements_upto and deliveries_upto. The state here may
// already reflect some of the replayed records.
//
//      acknowledgements_upto  i64  partition 0 of __share_group_state is included below this offset
//      deliveries_upto        i64  the same for partition 1
//      count                  u64
//      each: key and value    as in share_state.h, with a u32 length before each
//
// then the state of Kafka transactions in each partition, as of its checkpointed `position`:
//
//      count                  u32  of partitions that have had a transaction
//      each: topic_id         i32
//            partition        i32
//            length           u32  of the rest, which is as in transactions.h
//
// then the history of the clock (see log_time.h):
//
//      boot                   u64  identifies the machine's boot; 0: unknown
//      origin_ms              i64  the log time at which the monotonic clock of that boot was 0
//      count                  u32  of gaps in log time, oldest first; at most 16
//      each: end_ms           i64  log time
//            length_ms        i64
//            end_wall_ms      i64  Unix time at end_ms; 0: the gap is final
//
// then one byte:
//
//      needs_erasure          u8   1: the journal or the arena may have copies of deleted records
//
// Older versions lack some fields, and the remaining fields follow without a gap. Version 6 has no
// clock history and no needs_erasure. Version 5 also lacks the transaction section, and version 4
// the share group section too. Version 2 also lacks idle_since_ms, wall_ms and log_ms, so its
// header has 104 bytes. No release wrote version 1 or 3.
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

inline constexpr HeaderFormat kCheckpointFormat = {"checkpoint", Magic("ELCP"), 7, 120};
inline constexpr std::size_t kCheckpointHeaderBytes = kCheckpointFormat.header_bytes;
inline constexpr std::size_t kCheckpointEntryBytes = 48;

// The position up to which one partition is known to be durable.
struct PartitionCheckpoint {
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t log_start_offset = 0;
  // The base offset of the segment file that contains `position`. Recovery requires that file to
  // exist. -1 if no file is required, because the partition has no records or all were deleted.
  int64_t segment_base_offset = -1;
  int64_t position = 0;    // byte position in that file; all earlier bytes are fsynced
  int64_t end_offset = 0;  // the offset of the next record, at `position`
  // Unix time, from the log's clock, at which the newest record below end_offset was appended, or 0
  // if unknown. The decoder does not validate it.
  int64_t newest_append_ms = 0;
  PartitionTransactions transactions = {};  // transaction state as of `position`
  friend bool operator==(const PartitionCheckpoint&, const PartitionCheckpoint&) = default;
};

// Returns how many of a partition's segment files lie entirely below its log start offset. Such
// files exist only if a crash interrupted their removal, and are ignored (R12). `segments` must be
// sorted by offset.
std::size_t CountBelowLogStart(const PartitionCheckpoint& entry,
                               absl::Span<const SegmentName> segments);

struct CommittedOffset {
  OffsetCommitKey key;
  OffsetCommitValue value;
  // Log time since which the group has been idle, or 0 if the group is in use or the time is
  // unknown. The decoder does not validate it.
  int64_t idle_since_ms = 0;
  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};

// The unfinished records of a share group in one partition.
struct ShareSnapshot {
  ShareStateKey key;
  std::vector<ShareRange> unfinished;  // sorted; offsets outside these ranges are finished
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
  LogMoment made;  // when it was made; wall_ms is 0 if unknown
  ClockHistory clock;
  std::vector<PartitionCheckpoint> partitions;  // sorted by topic_id, partition
  // `offsets` holds the committed offsets, sorted by key, that result from applying all records of
  // __consumer_offsets below `offsets_upto`.
  int64_t offsets_upto = 0;
  std::vector<CommittedOffset> offsets;
  // `shares` holds the state of the share groups, sorted by key. It reflects all records of
  // __share_group_state below `shares_upto`, which has one offset for each of that topic's two
  // partitions. Recovery replays the records from those offsets on.
  std::array<int64_t, 2> shares_upto = {};
  std::vector<ShareSnapshot> shares;
  bool needs_erasure = false;  // an erasure (see eraser.h) had not finished yet
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

std::string EncodeCheckpoint(const Checkpoint& checkpoint);
absl::StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
