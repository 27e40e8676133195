#include "kafka/protocol/codecs.h"

#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "base/error.h"
#include "eventlog/kafka_server.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::size_t kPieceBytes = 64 << 10;

// Calls `step` with more output space until it reports the end of the stream. `step(char* to,
// size_t* size)` sets *size to the number of bytes written and returns a Step.
enum class Step { kMore, kEnd, kTooLong, kDamaged };  // kTooLong: trailing data after the end
template <typename Function>
ErrorCode Grow(std::size_t most, std::string* to, const Function& step) {
  to->clear();
  for (;;) {
    const std::size_t before = to->size();
    // Leave room for one byte beyond the limit, to detect oversized output.
    const std::size_t room = std::min(kPieceBytes, most + 1 - before);
    to->resize(before + room);
    std::size_t written = room;
    const Step result = step(to->data() + before, &written);
    to->resize(before + written);
    if (result == Step::kDamaged) return ErrorCode::kCorruptMessage;
    if (result == Step::kTooLong) return ErrorCode::kInvalidRecord;
    if (to->size() > most) return ErrorCode::kMessageTooLarge;
    if (result == Step::kEnd) return ErrorCode::kNone;
    if (written == 0) return ErrorCode::kCorruptMessage;  // truncated input
  }
}

// A gzip stream may have several members, whose contents are concatenated.
bool HasMoreMembers(const z_stream& stream) {
  constexpr unsigned char kGzipMagic[] = {0x1f, 0x8b};
  return stream.avail_in >= sizeof kGzipMagic &&
         std::equal(std::begin(kGzipMagic), std::end(kGzipMagic), stream.next_in);
}

ErrorCode Gunzip(std::string_view bytes, std::size_t most, std::string* to) {
  z_stream stream = {};
  constexpr int kGzipHeader = 16;
  if (inflateInit2(&stream, MAX_WBITS + kGzipHeader) != Z_OK) return ErrorCode::kUnknownServerError;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> guard(&stream, &inflateEnd);
  // zlib does not modify its input, so the const_cast is safe.
  stream.next_in = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<unsigned>(bytes.size());
  return Grow(most, to, [&](char* room, std::size_t* size) {
    stream.next_out = reinterpret_cast<unsigned char*>(room);
    stream.avail_out = static_cast<unsigned>(*size);
    int result = inflate(&stream, Z_NO_FLUSH);
    while (result == Z_STREAM_END && HasMoreMembers(stream) && inflateReset(&stream) == Z_OK) {
      result = inflate(&stream, Z_NO_FLUSH);
    }
    *size -= stream.avail_out;
    if (result == Z_STREAM_END) return Step::kEnd;
    return result == Z_OK || result == Z_BUF_ERROR ? Step::kMore : Step::kDamaged;
  });
}

ErrorCode UnLz4(std::string_view bytes, std::size_t most, std::string* to) {
  LZ4F_dctx* context = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) != 0) {
    return ErrorCode::kUnknownServerError;
  }
  const std::unique_ptr<LZ4F_dctx, LZ4F_errorCode_t (*)(LZ4F_dctx*)> guard(
      context, &LZ4F_freeDecompressionContext);
  return Grow(most, to, [&](char* room, std::size_t* size) {
    std::size_t read = bytes.size();
    const std::size_t hint = LZ4F_decompress(context, room, size, bytes.data(), &read, nullptr);
    if (LZ4F_isError(hint) != 0) return Step::kDamaged;
    bytes.remove_prefix(read);
    if (hint != 0) return Step::kMore;
    // Reject trailing data, because Kafka and the core library read only one LZ4 frame.
    return bytes.empty() ? Step::kEnd : Step::kTooLong;
  });
}

ErrorCode UnZstd(std::string_view bytes, std::size_t most, std::string* to) {
  const std::unique_ptr<ZSTD_DCtx, std::size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(),
                                                                        &ZSTD_freeDCtx);
  ZSTD_inBuffer in = {bytes.data(), bytes.size(), 0};
  return Grow(most, to, [&](char* room, std::size_t* size) {
    ZSTD_outBuffer out = {room, *size, 0};
    std::size_t hint = 0;
    do {  // there may be several frames
      hint = ZSTD_decompressStream(context.get(), &out, &in);
    } while (hint == 0 && in.pos < in.size && out.pos < out.size);
    *size = out.pos;
    if (ZSTD_isError(hint) != 0) return Step::kDamaged;
    return hint == 0 && in.pos == in.size ? Step::kEnd : Step::kMore;
  });
}

ErrorCode AppendSnappyBlock(std::string_view bytes, std::size_t most, std::string* to) {
  std::size_t size = 0;
  if (!snappy::GetUncompressedLength(bytes.data(), bytes.size(), &size)) {
    return ErrorCode::kCorruptMessage;
  }
  if (size > most - to->size()) return ErrorCode::kMessageTooLarge;
  const std::size_t before = to->size();
  to->resize(before + size);
  const bool good = snappy::RawUncompress(bytes.data(), bytes.size(), to->data() + before);
  return good ? ErrorCode::kNone : ErrorCode::kCorruptMessage;
}

// Decompresses raw Snappy, or the framing that Java clients use: a magic number, two version
// fields, and then length-prefixed blocks.
ErrorCode UnSnappy(std::string_view bytes, std::size_t most, std::string* to) {
  constexpr std::string_view kFrameMagic("\x82SNAPPY\0", 8);
  constexpr std::size_t kHeaderBytes = 16;
  to->clear();
  if (!bytes.starts_with(kFrameMagic)) return AppendSnappyBlock(bytes, most, to);
  if (bytes.size() < kHeaderBytes) return ErrorCode::kCorruptMessage;
  bytes.remove_prefix(kHeaderBytes);
  while (!bytes.empty()) {
    Decoder decoder(bytes, 0, false);
    BytesInFrame block;
    decoder(block);
    if (!decoder.ok()) return ErrorCode::kCorruptMessage;
    const ErrorCode code = AppendSnappyBlock(block.bytes, most, to);
    if (code != ErrorCode::kNone) return code;
    bytes = decoder.left();
  }
  return ErrorCode::kNone;
}

// Decompresses a stored batch for in-process consumers, which know its exact uncompressed size.
template <internal::Codec kCodec>
absl::Status DecompressExactly(std::string_view bytes, std::size_t uncompressed_bytes,
                               std::string* to) {
  const ErrorCode code = Uncompress(kCodec, bytes, uncompressed_bytes, to);
  if (code == ErrorCode::kNone && to->size() == uncompressed_bytes) return absl::OkStatus();
  return internal::Corrupt("record batch", "its records cannot be decompressed");
}

}  // namespace

bool HasLinkedBlocks(std::string_view lz4) {
  constexpr std::string_view kFrameMagic = "\x04\x22\x4d\x18";
  constexpr char kIndependentBlocks = 1 << 5;  // flag in the byte after the magic number
  return lz4.size() > kFrameMagic.size() && lz4.starts_with(kFrameMagic) &&
         (lz4[kFrameMagic.size()] & kIndependentBlocks) == 0;
}

ErrorCode Uncompress(internal::Codec codec, std::string_view bytes, std::size_t most,
                     std::string* to) {
  switch (codec) {
    case internal::Codec::kGzip:
      return Gunzip(bytes, most, to);
    case internal::Codec::kSnappy:
      return UnSnappy(bytes, most, to);
    case internal::Codec::kLz4:
      return UnLz4(bytes, most, to);
    case internal::Codec::kZstd:
      return UnZstd(bytes, most, to);
    case internal::Codec::kNone:
      break;
  }
  return ErrorCode::kUnsupportedCompressionType;
}

}  // namespace eventlog::inline v1::kafka

namespace eventlog::inline v1 {

void AddKafkaCodecs() {
  using internal::Codec;
  internal::AddCodec(Codec::kGzip, &kafka::DecompressExactly<Codec::kGzip>);
  internal::AddCodec(Codec::kSnappy, &kafka::DecompressExactly<Codec::kSnappy>);
  internal::AddCodec(Codec::kZstd, &kafka::DecompressExactly<Codec::kZstd>);
}

}  // namespace eventlog::inline v1
