#include "kafka/protocol/batch.h"

#include <algorithm>

#include "eventlog/status_macros.h"
#include "format/addressed_key.h"
#include "format/record.h"
#include "format/record_views.h"
#include "kafka/protocol/codecs.h"
#include "kafka/protocol/crc32c.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::size_t kLengthEnd = 12;  // the length field counts the bytes from this position on
constexpr std::size_t kCrcEnd = 21;     // the CRC covers the bytes from this position on
constexpr std::size_t kHeaderEnd = 61;
constexpr int8_t kMagic = 2;
constexpr int64_t kNoTimestamp = -1;

struct WireHeader {
  int64_t base_offset = 0;
  int32_t length = 0;
  int32_t leader_epoch = 0;
  int8_t magic = kMagic;
  uint32_t crc = 0;
  uint16_t attributes = 0;
  int32_t last_offset_delta = 0;
  int64_t base_timestamp_ms = 0;
  int64_t max_timestamp_ms = 0;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int32_t base_sequence = -1;
  int32_t record_count = 0;
  void Fields(FieldVisitor& fields) {
    fields(base_offset, length, leader_epoch, magic, crc, attributes, last_offset_delta,
           base_timestamp_ms, max_timestamp_ms, producer_id, producer_epoch, base_sequence,
           record_count);
  }
};

// Validates a header that has passed the CRC check. Returns an error message, or null if valid.
const char* ValidateHeader(const WireHeader& header) {
  const bool is_idempotent = header.producer_id >= 0;
  if (header.base_offset != 0) return "the base offset of a produced batch must be 0";
  if ((header.attributes & internal::kControlBatch) != 0)
    return "clients must not send control batches";
  if (header.record_count <= 0) return "the batch has no records";
  if (header.last_offset_delta != header.record_count - 1) {
    return "the last offset delta does not match the record count";
  }
  if (is_idempotent && (header.producer_epoch < 0 || header.base_sequence < 0)) {
    return "a batch with a producer id must have a producer epoch and a base sequence";
  }
  if ((header.attributes & internal::kTransactional) != 0 && !is_idempotent) {
    return "a transactional batch has no producer id";
  }
  return nullptr;
}

ErrorCode Refuse(ErrorCode code, const char* text, std::string* why) {
  *why = text;
  return code;
}

// Validates every record of the batch, and computes the timestamp range. Does not keep the decoded
// records, because few topics need them.
bool CheckSection(const WireHeader& header, std::string_view section, int64_t* min_timestamp_ms,
                  int64_t* max_timestamp_ms) {
  const char* at = section.data();
  const char* const end = at + section.size();
  for (int32_t i = 0; i < header.record_count; ++i) {
    internal::EncodedRecord record;
    if (!internal::DecodePlainRecord(&at, end, &record)) {
      std::string_view left(at, static_cast<std::size_t>(end - at));
      if (!internal::DecodeAnyRecord(&left, &record).ok()) return false;
      at = left.data();
    }
    if (record.offset_delta != i) return false;
    const int64_t timestamp_ms =
        internal::TimestampAt(header.base_timestamp_ms, record.timestamp_delta_ms);
    *min_timestamp_ms = std::min(*min_timestamp_ms, timestamp_ms);
    *max_timestamp_ms = std::max(*max_timestamp_ms, timestamp_ms);
  }
  return at == end;
}

}  // namespace

ErrorCode DecodeClientBatch(std::string_view bytes, std::size_t most, int64_t now_ms,
                            ClientBatch* batch, std::string* why) {
  Decoder decoder(bytes, 0, false);
  WireHeader sent;
  decoder(sent);
  if (!decoder.ok()) return Refuse(ErrorCode::kCorruptMessage, "the batch is truncated", why);
  if (sent.magic != kMagic) {
    return Refuse(sent.magic < kMagic ? ErrorCode::kInvalidRecord : ErrorCode::kCorruptMessage,
                  "only record batches of version 2 are supported", why);
  }
  if (sent.length < 0 || static_cast<std::size_t>(sent.length) != bytes.size() - kLengthEnd) {
    return Refuse(ErrorCode::kInvalidRecord,
                  "a produce request must contain exactly one batch per partition", why);
  }
  if (Crc32c(bytes.substr(kCrcEnd)) != sent.crc) {
    return Refuse(ErrorCode::kCorruptMessage, "the CRC of the batch does not match its contents",
                  why);
  }
  if (const char* const fault = ValidateHeader(sent)) {
    return Refuse(ErrorCode::kInvalidRecord, fault, why);
  }
  batch->body = decoder.left();
  std::string_view section = batch->body;
  const internal::Codec codec = internal::CodecOf(sent.attributes);
  if (codec == internal::Codec::kLz4 && HasLinkedBlocks(section)) {
    return Refuse(ErrorCode::kUnknownServerError,
                  "LZ4 with linked blocks is not supported, because Java consumers cannot read it",
                  why);
  }
  if (codec != internal::Codec::kNone) {
    const ErrorCode code = Uncompress(codec, section, most, &batch->uncompressed);
    if (code != ErrorCode::kNone) return Refuse(code, "the records cannot be decompressed", why);
    section = batch->uncompressed;
  }
  // If the batch has no timestamp, use the current time. Record timestamps are deltas from the base
  // timestamp, so setting the base is enough.
  const bool has_time = sent.base_timestamp_ms != kNoTimestamp;
  if (!has_time) sent.base_timestamp_ms = now_ms;
  internal::BatchHeader& header = batch->header;
  batch->records = section;
  batch->min_timestamp_ms = header.max_timestamp_ms = sent.base_timestamp_ms;
  if (!CheckSection(sent, section, &batch->min_timestamp_ms, &header.max_timestamp_ms)) {
    return Refuse(ErrorCode::kInvalidRecord, "the records do not match the batch header", why);
  }
  header.base_timestamp_ms = sent.base_timestamp_ms;
  header.attributes = sent.attributes & (internal::kCompressionMask | internal::kTransactional);
  header.record_count = sent.record_count;
  header.last_offset_delta = sent.last_offset_delta;
  header.uncompressed_bytes = static_cast<uint32_t>(section.size());
  const bool has_writer = sent.producer_id >= 0;
  if (has_writer) {
    header.writer = {sent.producer_id, sent.producer_epoch};
    header.base_sequence = sent.base_sequence;
  }
  // Reuse the client's CRC only if the stored header equals the one sent. It does not, for example,
  // when a client sends a sequence number without a producer id.
  const bool is_anonymous =
      sent.producer_id == -1 && sent.producer_epoch == -1 && sent.base_sequence == -1;
  const bool is_unchanged = has_time && header.max_timestamp_ms == sent.max_timestamp_ms &&
                            header.attributes == sent.attributes && (has_writer || is_anonymous);
  header.kafka_crc = is_unchanged ? sent.crc : 0;
  return ErrorCode::kNone;
}

// Record timestamps are deltas from the base timestamp, so re-encode the records with a delta of 0.
void StampBatch(int64_t now_ms, ClientBatch* batch) {
  const auto stamped = std::make_shared<std::string>();
  std::string& body = *stamped;
  int32_t offset_delta = 0;
  for (const ProducerRecord& record :
       internal::ToProducerRecords(batch->records, batch->header.base_timestamp_ms)) {
    const std::size_t at = body.size();
    body.resize(at + internal::EncodedRecordBytes(record, 0, offset_delta));
    internal::EncodeRecord(body.data() + at, record, 0, offset_delta);
    ++offset_delta;
  }
  internal::BatchHeader& header = batch->header;
  header.base_timestamp_ms = header.max_timestamp_ms = batch->min_timestamp_ms = now_ms;
  header.attributes = internal::kAppendTime | (header.attributes & internal::kTransactional);
  header.uncompressed_bytes = static_cast<uint32_t>(body.size());
  header.kafka_crc = 0;
  batch->body = batch->records = body;
  batch->pin = stamped;
}

void RemoveForeignCodec(ClientBatch* batch) {
  internal::BatchHeader& header = batch->header;
  const internal::Codec codec = internal::CodecOf(header.attributes);
  if (codec == internal::Codec::kNone || codec == internal::Codec::kLz4) return;
  const auto body = std::make_shared<const std::string>(std::move(batch->uncompressed));
  header.attributes = internal::WithCodec(header.attributes, internal::Codec::kNone);
  header.kafka_crc = 0;
  batch->body = batch->records = *body;
  batch->pin = body;
}

absl::Status KeepOwnRecords(const std::string* group, internal::StoredBatch* batch) {
  internal::BatchHeader& header = batch->header;
  const bool is_from_client = header.kafka_crc != 0 || header.writer.producer_id >= 0;
  if (is_from_client || batch->records.find(internal::kAddressMark) == std::string_view::npos) {
    return absl::OkStatus();
  }
  const auto body = std::make_shared<std::string>();
  header.record_count = 0;
  for (std::string_view left = batch->records; !left.empty();) {
    internal::EncodedRecord encoded;
    EVENTLOG_RETURN_IF_ERROR(internal::DecodeRecord(&left, &encoded));
    ProducerRecord record = internal::ToProducerRecord(encoded);
    if (const auto addressed = internal::DecodeAddressedKey(record.key.view())) {
      if (group == nullptr || addressed->group != *group) continue;
      record.key = addressed->key;
    }
    const std::size_t at = body->size();
    body->resize(at + internal::EncodedRecordBytes(record, encoded.timestamp_delta_ms,
                                                   encoded.offset_delta));
    internal::EncodeRecord(body->data() + at, record, encoded.timestamp_delta_ms,
                           encoded.offset_delta);
    ++header.record_count;
  }
  header.attributes = internal::WithCodec(header.attributes, internal::Codec::kNone);
  *batch = {.header = header, .position = batch->position, .records = *body, .pin = body};
  return absl::OkStatus();
}

std::size_t BatchBytes(const internal::StoredBatch& batch) {
  return kHeaderEnd + BatchBody(batch).size();
}

std::string_view BatchBody(const internal::StoredBatch& batch) {
  if (!batch.stored.empty()) return batch.stored.substr(internal::kBatchHeaderBytes);
  return batch.compressed.empty() ? batch.records : batch.compressed;
}

char* StoreWireHeader(const internal::StoredBatch& batch, char* to) {
  const internal::BatchHeader& stored = batch.header;
  const std::string_view body = BatchBody(batch);
  WireHeader header = {
      .base_offset = stored.base_offset,
      .length = static_cast<int32_t>(kHeaderEnd - kLengthEnd + body.size()),
      .leader_epoch = stored.leader_epoch,
      .crc = stored.kafka_crc,  // the producer's CRC, if the bytes are unchanged
      .attributes = stored.attributes,
      .last_offset_delta = stored.last_offset_delta,
      .base_timestamp_ms = stored.base_timestamp_ms,
      .max_timestamp_ms = stored.max_timestamp_ms,
      .producer_id = stored.writer.producer_id,
      .producer_epoch = stored.writer.producer_epoch,
      .base_sequence = stored.base_sequence,
      .record_count = stored.record_count,
  };
  std::string head;
  Encoder encoder(&head, 0, false);
  encoder(header);
  if (stored.kafka_crc == 0) {
    SetNumber(17, Crc32c(body, Crc32c(std::string_view(head).substr(kCrcEnd))), &head);
  }
  return std::copy(head.begin(), head.end(), to);
}

char* StoreBatch(const internal::StoredBatch& batch, char* to) {
  const std::string_view body = BatchBody(batch);
  return std::copy(body.begin(), body.end(), StoreWireHeader(batch, to));
}

void AppendBatch(const internal::StoredBatch& batch, std::string* to) {
  const std::size_t begin = to->size();
  to->resize(begin + BatchBytes(batch));
  StoreBatch(batch, to->data() + begin);
}

}  // namespace eventlog::inline v1::kafka
