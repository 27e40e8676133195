// A journal group is the data of one journal write. Recovery applies it atomically (rule R1).
//
//      | group header | frame header | records | frame header | records | ... | padding
//
//       0  u32  magic         "ELJG"
//       4  u16  version       1
//       6  u16  header_bytes  56
//       8  u64  generation    of the checkpoint under which it was written
//      16  u64  sequence      one more than the group before
//      24  u64  synced_upto   the last sequence whose sync had returned, below this one's
//      32  u32  body_bytes    of all frames
//      36  u32  frame_count   0: the group only marks where recovery starts (R11)
//      40  u64  body_hash     over the frames
//      48  u64  header_hash   over [0, 48)
//
// A frame is a part of one partition's open batch. Frames follow each other without padding.
//
//       0  i32  topic_id
//       4  i32  partition
//       8  i64  batch_base_offset  record offsets are relative to it
//      16  i64  base_timestamp_ms  record timestamps are relative to it
//      24  i64  first_offset       of this frame, at or after batch_base_offset
//      32  i64  producer_id        -1: none
//      40  i32  record_count       at least 1; their offsets are consecutive
//      44  i32  base_sequence      of the frame's first record; -1: none
//      48  i32  leader_epoch
//      52  i16  producer_epoch     -1: none
//      54  u16  attributes         as a batch's, without a codec
//      56  u32  records_bytes      of the records that follow, never compressed
//      60  u32  reserved           0
//
// A group is at most 256 MiB, header included.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "format/preamble.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kJournalGroupFormat = {"journal group", Magic("ELJG"), 1, 56};
inline constexpr std::size_t kGroupHeaderBytes = kJournalGroupFormat.header_bytes;
inline constexpr std::size_t kFrameHeaderBytes = 64;
// The largest size of a group, including its header.
inline constexpr int64_t kMaxGroupBytes = 256 << 20;
// Every group begins at a file position that is a multiple of this.
inline constexpr int64_t kGroupAlignment = 8;
// After an fsync, the next group begins at a file position that is a multiple of this. A later
// write therefore never touches a disk block that holds durable groups.
inline constexpr int64_t kJournalBlockBytes = 4096;
// Size limit of a journal file, which is enough for the largest group and its padding.
inline constexpr int64_t kMaxJournalFileBytes = kMaxGroupBytes + (1 << 20);
// Once a group has reached this size, further records wait for the next group. It is far enough
// below kMaxGroupBytes that the last batch added always fits.
inline constexpr std::size_t kFullGroupBytes = 64 << 20;

// Consecutive records from one partition's open (not yet sealed) batch, as they are written to or
// read from a journal group.
struct JournalFrame {
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t batch_base_offset = 0;
  int64_t base_timestamp_ms = 0;
  int64_t first_offset = 0;
  WriterIdentity writer = {};
  int32_t record_count = 0;
  int32_t base_sequence = -1;
  int32_t leader_epoch = 0;
  uint16_t attributes = 0;
  std::string_view records;

  int64_t end_offset() const { return first_offset + record_count; }
};

// Validates the frame's fields and all its records. Fails with DataLoss (kCorruptData).
absl::Status CheckFrame(const JournalFrame& frame);

struct JournalGroup {
  uint64_t generation = 0;
  uint64_t sequence = 0;
  uint64_t synced_upto = 0;
  std::vector<JournalFrame> frames;  // point into the bytes passed to DecodeGroup
};

// Builds a journal group in a single buffer, which starts with space for the group header. Can be
// reused after Clear.
class GroupBuilder {
 public:
  GroupBuilder() { Clear(); }
  void Clear();
  // Whether there is nothing to write.
  bool empty() const { return frame_count_ == 0 && !marks_; }
  std::size_t bytes() const { return buffer_.size(); }
  // Copies the frame and its records into the group. The frame must be valid: it must have at least
  // one record, consecutive offsets starting at first_offset, and no compression codec in its
  // attributes.
  void Add(const JournalFrame& frame);
  // Marks all frames of the group as received from the leader replica, and not written by a local
  // client.
  void MarkFromLeader() { is_from_leader_ = true; }
  bool is_from_leader() const { return is_from_leader_; }
  // Returns the encoded frames added so far.
  std::string_view frames() const { return std::string_view(buffer_).substr(kGroupHeaderBytes); }
  // Forces the group to be written even without frames, to mark a position in the journal.
  void Mark() { marks_ = true; }
  // Completes the header and returns the whole group, which is valid until Clear or Add.
  // synced_upto must be below sequence.
  std::string_view Finish(uint64_t generation, uint64_t sequence, uint64_t synced_upto,
                          const Uuid& log_id);

 private:
  std::string buffer_;
  uint32_t frame_count_ = 0;
  bool marks_ = false;
  bool is_from_leader_ = false;
};

// Decodes the bytes that GroupBuilder::frames() returned, and validates every frame. Fails with
// DataLoss (kCorruptData).
absl::StatusOr<std::vector<JournalFrame>> DecodeFrames(std::string_view bytes);

// Header fields of a journal group, read without verifying the checksum. GroupBytes verifies them.
struct GroupClaim {
  bool has_magic = false;
  uint64_t generation = 0;
  uint64_t sequence = 0;
};
// Reads those fields from the start of `bytes`, which must have at least kGroupHeaderBytes.
GroupClaim ReadGroupClaim(std::string_view bytes);
// Returns the first position at or after `from` that has a group's magic number, or bytes.size().
// This is much faster than trying to decode a group at every position, because nearly all of a
// journal consists of zeros or records.
std::size_t FindGroupMagic(std::string_view bytes, std::size_t from);

// Verifies the header of the group at the start of `bytes`, and returns the group's size without
// padding. The header must belong to this log and generation. kGroupHeaderBytes are enough to
// decode the current format version. To distinguish a newer version from corruption, pass up to
// kMaxHeaderBytes. Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<std::size_t> GroupBytes(std::string_view bytes, uint64_t generation,
                                       const Uuid& log_id);
// Decodes the group at the start of `bytes`. Checks the header, the body checksum and every
// frame.
absl::StatusOr<JournalGroup> DecodeGroup(std::string_view bytes, uint64_t generation,
                                         const Uuid& log_id);

}  // namespace eventlog::inline v1::internal
