// Kafka's RecordBatch v2 (KIP-98), which carries records on the wire:
//
//    0 base offset i64 | 8 length i32 | 12 leader epoch i32 | 16 magic i8 (2) | 17 crc u32
//   21 attributes i16  | 23 last offset delta i32 | 27 base timestamp i64 | 35 max timestamp i64
//   43 producer id i64 | 51 producer epoch i16    | 53 base sequence i32  | 57 record count i32
//   61 records section, as in our own batches
//
// The length covers the bytes from the leader epoch on, and the CRC those from the attributes on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "format/record_batch.h"
#include "format/stored_batch.h"
#include "kafka/protocol/error_code.h"

namespace eventlog::inline v1::kafka {

// A batch received from a producer.
struct ClientBatch {
  // The header to store. Its base offset and leader epoch are not set yet. It has no sequence
  // number if the producer is not idempotent.
  internal::BatchHeader header = {};
  std::string_view body = {};     // points into the request
  std::string_view records = {};  // the body, uncompressed
  int64_t min_timestamp_ms = 0;   // the maximum timestamp is in `header`
  std::string uncompressed = {};
  std::shared_ptr<const void> pin = {};  // keeps the memory of `body` alive
};

// Decodes and validates the data that a producer sent for one partition. It must be exactly one
// batch of at most `most` bytes uncompressed. Records without a timestamp get `now_ms`. On failure,
// returns the error code for the client and sets *why. The batch points into `bytes`.
ErrorCode DecodeClientBatch(std::string_view bytes, std::size_t most, int64_t now_ms,
                            ClientBatch* batch, std::string* why);

// Sets the timestamp of all records to `now_ms`, as for message.timestamp.type=LogAppendTime.
void StampBatch(int64_t now_ms, ClientBatch* batch);

// Makes the batch uncompressed, unless its codec is one that the core library has.
void RemoveForeignCodec(ClientBatch* batch);

// Removes the records that are addressed to a share group (see format/addressed_key.h), except
// those of `group`, which get their own keys. The batch keeps its offsets. DataLoss (kCorruptData).
absl::Status KeepOwnRecords(const std::string* group, internal::StoredBatch* batch);

// Returns the size of a stored batch in Kafka's wire format.
std::size_t BatchBytes(const internal::StoredBatch& batch);
// Returns the bytes that follow the header in Kafka's wire format.
std::string_view BatchBody(const internal::StoredBatch& batch);
// These write to `to` in Kafka's wire format, and return the end of the written bytes.
char* StoreWireHeader(const internal::StoredBatch& batch, char* to);
char* StoreBatch(const internal::StoredBatch& batch, char* to);
void AppendBatch(const internal::StoredBatch& batch, std::string* to);

}  // namespace eventlog::inline v1::kafka
