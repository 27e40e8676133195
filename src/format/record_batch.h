// A sealed batch: a header, then Kafka's records section, either plain or compressed as a whole.
//
//       0  u32  magic               "ELRB"
//       4  u16  version             1
//       6  u16  header_bytes        96
//       8  i64  base_offset         record offsets are relative to it
//      16  i64  base_timestamp_ms   Unix time; record timestamps are relative to it, modulo 2^64
//      24  i64  max_timestamp_ms    the largest of the batch
//      32  i64  delete_horizon_ms   when compaction may drop the tombstones; -1: not set
//      40  i64  producer_id         -1: none
//      48  i32  base_sequence       -1: none
//      52  i16  producer_epoch      -1: none
//      54  u16  attributes          Kafka's: bits 0-2 codec, 3 timestamp type, 4 transactional,
//                                   5 control
//      56  i32  leader_epoch
//      60  i32  record_count        at most last_offset_delta + 1; less after compaction, even 0
//      64  i32  last_offset_delta   the next batch starts at or after base_offset + this + 1
//      68  u32  body_bytes          of the body as stored
//      72  u32  uncompressed_bytes  of the records section; equals body_bytes without a codec
//      76  u32  kafka_crc           CRC-32C of a Kafka client, carried but never computed; 0: none
//      80  u64  body_hash           over the body as stored
//      88  u64  header_hash         over [0, 88)
//
// The codecs are 0 none, 1 gzip, 2 snappy, 3 LZ4, 4 zstd. LZ4 is one frame of independent blocks of
// at most 64 KiB, with the content size in its header. It must decompress to exactly
// uncompressed_bytes and end where the body ends. A section that compression does not make smaller
// is stored plain.
//
// A batch is at most 128 MiB, including its header. The same limit applies to its uncompressed
// records section.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/options.h"
#include "format/codec.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kRecordBatchFormat = {"record batch", Magic("ELRB"), 1, 96};
inline constexpr std::size_t kBatchHeaderBytes = kRecordBatchFormat.header_bytes;
// The largest size of a batch, including its header. A stored length is checked against it before
// anything is allocated.
inline constexpr int64_t kMaxBatchBytes = 128 << 20;
// The largest valid offset. It is low enough that offset + delta + 1 cannot overflow for any 32-bit
// delta.
inline constexpr int64_t kMaxOffset = INT64_MAX - (int64_t{1} << 31);
// Kafka's attribute bits: compression codec 0-2, timestamp type 3, transactional 4, control 5.
inline constexpr uint16_t kAppendTime = 1 << 3;  // LogAppendTime: all records use max_timestamp_ms
inline constexpr uint16_t kTransactional = 1 << 4;
inline constexpr uint16_t kControlBatch = 1 << 5;  // a transaction marker, not user records

// The Kafka producer ID and epoch of a batch. All records of a batch have the same producer.
struct WriterIdentity {
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  friend bool operator==(const WriterIdentity&, const WriterIdentity&) = default;
};

struct BatchHeader {
  int64_t base_offset = 0;
  int64_t base_timestamp_ms = 0;
  int64_t max_timestamp_ms = 0;
  int64_t delete_horizon_ms = -1;
  WriterIdentity writer = {};
  int32_t base_sequence = -1;
  uint16_t attributes = 0;
  int32_t leader_epoch = 0;
  int32_t record_count = 0;
  int32_t last_offset_delta = 0;
  uint32_t body_bytes = 0;
  uint32_t uncompressed_bytes = 0;
  uint32_t kafka_crc = 0;
  uint64_t body_hash = 0;

  int64_t last_offset() const { return base_offset + last_offset_delta; }
  int64_t next_offset() const { return last_offset() + 1; }
  int64_t batch_bytes() const { return static_cast<int64_t>(kBatchHeaderBytes) + body_bytes; }
  friend bool operator==(const BatchHeader&, const BatchHeader&) = default;
};

// A batch as it is written to disk: header_bytes, then body().
struct SealedBatch {
  BatchHeader header;
  std::array<char, kBatchHeaderBytes> header_bytes = {};
  std::string_view records = {};  // owned by the caller of SealBatch
  std::string compressed = {};    // set when the batch is stored compressed

  std::string_view head() const { return {header_bytes.data(), header_bytes.size()}; }
  std::string_view body() const { return compressed.empty() ? records : compressed; }
};

// Builds a sealed batch from `header` and `records`, an uncompressed records section. Does not copy
// the records. Fills in body_bytes, uncompressed_bytes, body_hash and the codec. If compression
// does not shrink the records, they are stored uncompressed. The other fields of `header` must be
// valid by the rules of DecodeBatchHeader.
SealedBatch SealBatch(const BatchHeader& header, std::string_view records,
                      CompressionType compression, uint64_t identity_seed);
// Like SealBatch, but stores `body` unchanged. It must already be compressed if header.attributes
// names a codec. Fills in only body_bytes and body_hash.
SealedBatch SealStoredBody(const BatchHeader& header, std::string_view body,
                           uint64_t identity_seed);

// Decodes the batch header at the start of `bytes`. kBatchHeaderBytes are enough for the current
// format version. To distinguish a newer version from corruption, pass as many bytes as the file
// has, up to kMaxHeaderBytes. Fails with DataLoss (kCorruptData) if the checksum is wrong or a
// length, count or offset is invalid, and with Unimplemented (kNewerFormat) for a newer version.
absl::StatusOr<BatchHeader> DecodeBatchHeader(std::string_view bytes, uint64_t identity_seed);

// Verifies that `body` has the size and checksum that `header` states. Fails with DataLoss
// (kCorruptData).
absl::Status VerifyBatchBody(const BatchHeader& header, std::string_view body,
                             uint64_t identity_seed);

// Returns the uncompressed records of a batch body that VerifyBatchBody has accepted. For an
// uncompressed batch, that is `body` itself. Otherwise decompresses the body into *buffer. Fails
// with DataLoss (kCorruptData) if the result does not have exactly uncompressed_bytes, and with
// Unimplemented if the codec is not registered.
absl::StatusOr<std::string_view> RecordsSection(const BatchHeader& header, std::string_view body,
                                                std::string* buffer);

}  // namespace eventlog::inline v1::internal
