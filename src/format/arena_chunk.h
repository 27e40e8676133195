// An arena file consists of a table of 64 slots, followed by one 16 KiB unit of record space per
// slot. Its size is exactly 1,052,672 bytes.
//
//      | slot 0 | slot 1 | ... | slot 63 | unit 0 (16 KiB) | unit 1 | ... | unit 63 |
//
// A chunk occupies one unit or four consecutive units. Its header is in the 64-byte slot of its
// first unit:
//
//       0  u32  magic              "ELAC"
//       4  u16  version            1
//       6  u16  header_bytes       56
//       8  u64  generation         of the checkpoint when the chunk was started
//      16  i32  topic_id
//      20  i32  partition
//      24  i64  base_offset        of the first record; record offsets are relative to it
//      32  i64  base_timestamp_ms  record timestamps are relative to it
//      40  i32  leader_epoch
//      44  u32  chunk_bytes        a multiple of 16,384
//      48  u64  header_hash        over [0, 48), seeded with the header's generation
//
// The header is followed by the u64 field `published`, the only field of the slot that changes
// while the chunk is written. Its low 24 bits are the number of valid record bytes in the chunk.
// Its high 40 bits are the low bits of the chained hash of those records. Zero means that no record
// is published, and that the header may be incomplete.
//
// The chunk holds records in Kafka's encoding, never compressed. The chained hash starts as the
// header's hash. Each record is then hashed with the previous value as the seed. So a single store
// to `published` makes a record valid. The record fails verification in any other chunk, and after
// this chunk is reused (R18).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/checksum.h"
#include "base/uuid.h"
#include "format/journal_group.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kArenaChunkFormat = {"arena chunk", Magic("ELAC"), 1, 56};
inline constexpr std::size_t kArenaSlotBytes = 64;
inline constexpr std::size_t kArenaSlots = 64;
inline constexpr std::size_t kArenaUnitBytes = 16 << 10;
inline constexpr std::size_t kArenaTableBytes = kArenaSlots * kArenaSlotBytes;
inline constexpr std::size_t kArenaFileBytes = kArenaTableBytes + kArenaSlots * kArenaUnitBytes;
// Byte offset of the `published` field in a slot. It is the only field that changes after the
// header is written.
inline constexpr std::size_t kPublishedAt = 56;

struct ArenaChunkHeader {
  uint64_t generation = 0;
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t base_offset = 0;
  int64_t base_timestamp_ms = 0;
  int32_t leader_epoch = 0;
  uint32_t chunk_bytes = 0;  // a multiple of kArenaUnitBytes
};

// Writes the chunk header to `slot`, whose `published` field must be zero. Returns the header's
// hash, which is the seed for hashing the chunk's first record.
uint64_t StoreArenaChunkHeader(char* slot, const ArenaChunkHeader& header, const Uuid& log_id);
// Returns the chunk's chained hash after `record` is appended. `chain` is its previous value.
inline uint64_t ChainRecord(uint64_t chain, std::string_view record) {
  return Hash64(record, chain);
}
// Returns the value of a slot's `published` field for `bytes` bytes of records with the chained
// hash `chain`. `bytes` must be less than 16 MiB.
inline uint64_t PublishedWord(std::size_t bytes, uint64_t chain) { return chain << 24 | bytes; }
inline std::size_t PublishedBytes(uint64_t word) { return word & ((1U << 24) - 1); }

// Returns the records of the chunk in slot `index` of an arena file, as a journal frame. Returns
// nullopt if the chunk has no published records, or is from a generation before `generation`.
// `file` must have kArenaFileBytes. Fails with DataLoss (kCorruptData) if the slot or its records
// are corrupt, or if its generation is newer than `generation`. Fails with Unimplemented
// (kNewerFormat) for a newer format version.
//
// Sets *header to the chunk's header if the header is valid and not from an earlier generation,
// even if the records are corrupt. Otherwise sets it to nullopt. If `chain` is not null, sets it to
// the chained hash of the frame's records.
absl::StatusOr<std::optional<JournalFrame>> DecodeArenaChunk(
    std::string_view file, std::size_t index, uint64_t generation, const Uuid& log_id,
    std::optional<ArenaChunkHeader>* header, uint64_t* chain = nullptr);

// Returns the records that were added to a chunk after those of `known`, and advances `*chain` past
// them. `added` has their bytes, and `published` is the slot's new value of that field. Fails with
// DataLoss (kCorruptData).
absl::StatusOr<JournalFrame> DecodeAddedRecords(const JournalFrame& known, std::string_view added,
                                                uint64_t published, uint64_t* chain);

}  // namespace eventlog::inline v1::internal
