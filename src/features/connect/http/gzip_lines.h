// Decompresses gzip text one line at a time, so that memory use is independent of its total size.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace eventlog::inline v1::internal {

// Accepts untrusted input. Not thread-safe.
class GzipLines {
 public:
  // `compressed` must outlive this object.
  explicit GzipLines(std::string_view compressed);
  ~GzipLines();
  GzipLines(const GzipLines&) = delete;
  GzipLines& operator=(const GzipLines&) = delete;

  // Returns the next line, including its newline. The view is valid until the next call. Returns
  // nullopt at the end of the text, or if the remaining input is malformed.
  std::optional<std::string_view> Next();

  // Whether the input is one complete gzip stream with a correct checksum and only complete lines.
  static bool IsValid(std::string_view compressed);

 private:
  z_stream stream_ = {};
  int result_ = Z_OK;      // result of the last call to inflate
  std::string text_;       // decompressed text
  std::size_t begin_ = 0;  // start of the next line in text_
};

}  // namespace eventlog::inline v1::internal
