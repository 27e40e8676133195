#include "connect/http/gzip_lines.h"

#include <array>
#include <utility>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

GzipLines::GzipLines(std::string_view compressed) {
  constexpr int kGzip = 16;  // zlib selects the gzip format if this is added to the window size
  EVENTLOG_ASSERT(inflateInit2(&stream_, MAX_WBITS + kGzip) == Z_OK);
  stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream_.avail_in = static_cast<uInt>(compressed.size());
}

GzipLines::~GzipLines() { inflateEnd(&stream_); }

std::optional<std::string_view> GzipLines::Next() {
  // This limit leaves room for the largest record (64 MiB), even if JSON escapes every byte of it.
  constexpr std::size_t kMaxLineBytes = std::size_t{512} << 20;
  std::size_t end = text_.find('\n', begin_);
  while (end == std::string::npos) {
    text_.erase(0, std::exchange(begin_, 0));
    const std::size_t searched = text_.size();
    if (result_ != Z_OK || searched > kMaxLineBytes) return std::nullopt;
    std::array<char, 16 << 10> piece;
    stream_.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream_.avail_out = static_cast<uInt>(piece.size());
    result_ = inflate(&stream_, Z_NO_FLUSH);
    text_.append(piece.data(), piece.size() - stream_.avail_out);
    end = text_.find('\n', searched);
  }
  const std::size_t begin = std::exchange(begin_, end + 1);
  return std::string_view(text_).substr(begin, begin_ - begin);
}

bool GzipLines::IsValid(std::string_view compressed) {
  GzipLines lines(compressed);
  while (lines.Next().has_value()) continue;
  return lines.result_ == Z_STREAM_END && lines.stream_.avail_in == 0 && lines.text_.empty();
}

}  // namespace eventlog::inline v1::internal
