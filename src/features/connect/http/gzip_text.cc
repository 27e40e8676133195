#include "connect/http/gzip_text.h"

#include <array>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

GzipText::GzipText() {
  constexpr int kGzip = 16;  // zlib selects the gzip format if this is added to the window size
  constexpr int kMemoryLevel = 8;
  EVENTLOG_ASSERT(deflateInit2(&stream_, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + kGzip,
                               kMemoryLevel, Z_DEFAULT_STRATEGY) == Z_OK);
}

GzipText::~GzipText() { deflateEnd(&stream_); }

const std::string& GzipText::Finish() {
  Compress("", Z_FINISH);
  return compressed_;
}

void GzipText::Compress(std::string_view text, int flush) {
  std::array<char, 16 << 10> piece;
  stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream_.avail_in = static_cast<uInt>(text.size());
  do {
    stream_.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream_.avail_out = static_cast<uInt>(piece.size());
    deflate(&stream_, flush);
    compressed_.append(piece.data(), piece.size() - stream_.avail_out);
  } while (stream_.avail_out == 0);
}

}  // namespace eventlog::inline v1::internal
