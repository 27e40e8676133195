#include "kafka/protocol/batch.h"

#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include "format/record.h"
#include "format/record_views.h"
#include "kafka/protocol/codecs.h"
#include "kafka/protocol/crc32c.h"
#include "kafka/protocol/wire.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using internal::Codec;

constexpr std::size_t kMaxBytes = 1 << 20;
constexpr int64_t kNowMs = 1'700'000'000'000;
constexpr std::size_t kAttributes = 21;  // the CRC covers the bytes from here on

// Returns a batch of two records, as a client sends it.
std::string Sent() {
  std::string records(100, '\0');
  char* end = internal::EncodeRecord(records.data(), {.key = "k", .value = "one"}, 0, 0);
  end = internal::EncodeRecord(end, {.value = "two"}, 5, 1);
  records.resize(static_cast<std::size_t>(end - records.data()));
  internal::StoredBatch stored;
  stored.header.base_timestamp_ms = 1000;
  stored.header.max_timestamp_ms = 1005;
  stored.header.record_count = 2;
  stored.header.last_offset_delta = 1;
  stored.records = records;
  std::string batch;
  AppendBatch(stored, &batch);
  return batch;
}

template <typename T>
std::string With(std::string batch, std::size_t at, T value) {
  SetNumber(at, value, &batch);
  return batch;
}

std::string WithGoodCrc(std::string batch) {
  const uint32_t crc = Crc32c(std::string_view(batch).substr(kAttributes));
  return With(std::move(batch), 17, crc);
}

ErrorCode Decode(std::string_view bytes) {
  ClientBatch batch;
  std::string why;
  const ErrorCode code = DecodeClientBatch(bytes, kMaxBytes, kNowMs, &batch, &why);
  CHECK(why.empty() == (code == ErrorCode::kNone));
  return code;
}

// Compresses `text` with the codec's own library.
std::string Compress(Codec codec, const std::string& text) {
  std::string to(2 * text.size() + 1000, '\0');
  if (codec == Codec::kSnappy) {
    snappy::Compress(text.data(), text.size(), &to);
  } else if (codec == Codec::kLz4) {
    to.resize(LZ4F_compressFrame(to.data(), to.size(), text.data(), text.size(), nullptr));
  } else if (codec == Codec::kZstd) {
    to.resize(ZSTD_compress(to.data(), to.size(), text.data(), text.size(), 1));
  } else {
    z_stream stream = {};
    deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
    stream.next_in = reinterpret_cast<unsigned char*>(const_cast<char*>(text.data()));
    stream.avail_in = static_cast<unsigned>(text.size());
    stream.next_out = reinterpret_cast<unsigned char*>(to.data());
    stream.avail_out = static_cast<unsigned>(to.size());
    deflate(&stream, Z_FINISH);
    to.resize(stream.total_out);
    deflateEnd(&stream);
  }
  return to;
}

}  // namespace

TEST_CASE("Crc32c matches the CRC-32C check value and can be computed incrementally", "[kafka]") {
  CHECK(Crc32c("123456789") == 0xe3069283);
  CHECK(Crc32c("56789", Crc32c("1234")) == 0xe3069283);
  std::string text;
  while (text.size() < 10'000) text += std::to_string(text.size());
  uint32_t by_pieces = 0;
  for (std::size_t at = 0; at < text.size(); at += 100) {
    by_pieces = Crc32c(std::string_view(text).substr(at, 100), by_pieces);
  }
  CHECK(Crc32c(text) == by_pieces);
}

TEST_CASE("DecodeClientBatch decodes the records of a producer's batch", "[kafka]") {
  const std::string sent = Sent();
  ClientBatch batch;
  std::string why;
  REQUIRE(DecodeClientBatch(sent, kMaxBytes, kNowMs, &batch, &why) == ErrorCode::kNone);
  const auto records = internal::ToProducerRecords(batch.records, batch.header.base_timestamp_ms);
  REQUIRE(records.size() == 2);
  CHECK(records[0].key.view() == "k");
  CHECK(records[1].key.is_null());
  CHECK(records[1].value.view() == "two");
  CHECK(absl::ToUnixMillis(*records[1].timestamp) == 1005);
  CHECK(batch.header.base_sequence == -1);
  CHECK(batch.header.max_timestamp_ms == 1005);
}

TEST_CASE("records without a timestamp are stamped with their arrival time", "[kafka]") {
  const std::string sent = WithGoodCrc(With<int64_t>(Sent(), 27, -1));
  ClientBatch batch;
  std::string why;
  REQUIRE(DecodeClientBatch(sent, kMaxBytes, kNowMs, &batch, &why) == ErrorCode::kNone);
  CHECK(batch.min_timestamp_ms == kNowMs);
  CHECK(batch.header.max_timestamp_ms == kNowMs + 5);
  CHECK(batch.header.kafka_crc == 0);  // the client's CRC covers the missing timestamp
}

TEST_CASE("DecodeClientBatch clears the sequence and CRC of a batch that has no producer id",
          "[kafka]") {
  constexpr std::size_t kBaseSequence = 53;
  ClientBatch batch;
  std::string why;
  const std::string sent = WithGoodCrc(With<int32_t>(Sent(), kBaseSequence, 0));
  REQUIRE(DecodeClientBatch(sent, kMaxBytes, kNowMs, &batch, &why) == ErrorCode::kNone);
  CHECK(batch.header.base_sequence == -1);
  CHECK(batch.header.kafka_crc == 0);
}

TEST_CASE("DecodeClientBatch rejects invalid batches with Kafka's error codes", "[kafka]") {
  const std::string sent = Sent();
  CHECK(Decode("") == ErrorCode::kCorruptMessage);
  CHECK(Decode(sent.substr(0, sent.size() - 1)) == ErrorCode::kInvalidRecord);
  CHECK(Decode(sent + sent) == ErrorCode::kInvalidRecord);
  CHECK(Decode(With<int8_t>(sent, 16, 1)) == ErrorCode::kInvalidRecord);
  CHECK(Decode(With<int8_t>(sent, 16, 3)) == ErrorCode::kCorruptMessage);
  CHECK(Decode(With<char>(sent, sent.size() - 1, 'x')) == ErrorCode::kCorruptMessage);
  CHECK(Decode(With<int64_t>(sent, 0, 7)) == ErrorCode::kInvalidRecord);
  const auto altered = [&](std::size_t at, auto value) {
    return Decode(WithGoodCrc(With(sent, at, value)));
  };
  CHECK(altered(21, int16_t{1 << 5}) == ErrorCode::kInvalidRecord);  // a control batch
  CHECK(altered(57, int32_t{1}) == ErrorCode::kInvalidRecord);       // record count too low
  CHECK(altered(57, int32_t{0}) == ErrorCode::kInvalidRecord);
  CHECK(altered(43, int64_t{9}) == ErrorCode::kInvalidRecord);  // a producer without a sequence
  CHECK(altered(21, int16_t{7}) == ErrorCode::kUnsupportedCompressionType);
  CHECK(altered(21, int16_t{3}) == ErrorCode::kCorruptMessage);  // not LZ4
}

TEST_CASE("Uncompress supports gzip, snappy, LZ4 and zstd and rejects bad input", "[kafka]") {
  const auto codec = GENERATE(Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd);
  std::string text;
  for (int i = 0; i < 30'000; ++i) text += std::to_string(i);
  const std::string compressed = Compress(codec, text);
  std::string read;
  REQUIRE(Uncompress(codec, compressed, text.size(), &read) == ErrorCode::kNone);
  CHECK(read == text);
  CHECK(Uncompress(codec, compressed, text.size() - 1, &read) == ErrorCode::kMessageTooLarge);
  CHECK(Uncompress(codec, compressed.substr(0, compressed.size() / 2), text.size(), &read) ==
        ErrorCode::kCorruptMessage);
  CHECK(Uncompress(codec, "no such thing", text.size(), &read) == ErrorCode::kCorruptMessage);
}

TEST_CASE("Uncompress supports the snappy framing of Java clients", "[kafka]") {
  const std::string block = Compress(Codec::kSnappy, "some text");
  std::string frame("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
  for (int i = 0; i < 2; ++i) {
    int32_t size = static_cast<int32_t>(block.size());
    Encoder(&frame, 0, false)(size);
    frame += block;
  }
  std::string read;
  REQUIRE(Uncompress(Codec::kSnappy, frame, kMaxBytes, &read) == ErrorCode::kNone);
  CHECK(read == "some textsome text");
}

}  // namespace eventlog::kafka
