// Compresses text incrementally with gzip.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace eventlog::inline v1::internal {

class GzipText {
 public:
  GzipText();
  ~GzipText();
  GzipText(const GzipText&) = delete;
  GzipText& operator=(const GzipText&) = delete;

  void Append(std::string_view text) { Compress(text, Z_NO_FLUSH); }
  // Compressed size so far, excluding input that zlib is still buffering.
  std::size_t size() const { return compressed_.size(); }
  // Returns the complete gzip stream. Append must not be called afterwards.
  const std::string& Finish();

 private:
  void Compress(std::string_view text, int flush);

  z_stream stream_ = {};
  std::string compressed_;
};

}  // namespace eventlog::inline v1::internal
