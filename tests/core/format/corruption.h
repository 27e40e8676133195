// Helpers that corrupt bytes and check a decoder's result.
#pragma once

#include <cstring>
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"
#include "format/preamble.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {

inline bool IsCorruption(const absl::Status& status) {
  return status.code() == absl::StatusCode::kDataLoss &&
         ReasonOf(status) == ErrorReason::kCorruptData;
}
inline bool IsNewerFormat(const absl::Status& status) {
  return status.code() == absl::StatusCode::kUnimplemented &&
         ReasonOf(status) == ErrorReason::kNewerFormat;
}

// A copy in an exactly sized allocation, so that AddressSanitizer detects a one-byte overread.
class Exactly {
 public:
  explicit Exactly(std::string_view bytes) : size_(bytes.size()), bytes_(new char[size_]) {
    if (size_ != 0) std::memcpy(bytes_.get(), bytes.data(), size_);
  }
  std::string_view view() const { return {bytes_.get(), size_}; }

 private:
  std::size_t size_;
  std::unique_ptr<char[]> bytes_;
};

// Requires `decode` to return DataLoss for every flipped bit and inverted byte in [begin, end).
template <typename Decode>
void RequireFlipsAreDetected(const std::string& good, std::size_t begin, std::size_t end,
                             Decode decode) {
  REQUIRE(decode(std::string_view(good)).ok());
  for (std::size_t i = begin; i < end; ++i) {
    for (int mask : {1, 2, 4, 8, 16, 32, 64, 128, 255}) {
      std::string bad = good;
      bad[i] = static_cast<char>(bad[i] ^ mask);
      if (IsCorruption(decode(Exactly(bad).view()))) continue;
      FAIL("byte " << i << " xor " << mask << ": " << decode(std::string_view(bad)).ToString());
    }
  }
}

// Requires `decode` to return DataLoss for every proper prefix.
template <typename Decode>
void RequireTruncationsAreDetected(const std::string& good, Decode decode) {
  REQUIRE(decode(std::string_view(good)).ok());
  for (std::size_t size = 0; size < good.size(); ++size) {
    if (IsCorruption(decode(Exactly(std::string_view(good).substr(0, size)).view()))) continue;
    FAIL("truncated to " << size << " bytes");
  }
}

// Returns the header with the next version, eight more bytes and a valid checksum.
inline std::string AsNewerVersion(std::string bytes, HeaderFormat format, uint64_t seed) {
  bytes.insert(format.header_bytes - 8u, 8, 'n');
  format.header_bytes = static_cast<uint16_t>(format.header_bytes + 8);
  ++format.version;
  FinishHeader(bytes.data(), format, seed);
  return bytes;
}

// Overwrites a field and recomputes the header's checksum.
template <typename T>
std::string WithField(std::string bytes, std::size_t offset, T value, const HeaderFormat& format,
                      uint64_t seed) {
  std::memcpy(bytes.data() + offset, &value, sizeof value);
  FinishHeader(bytes.data(), format, seed);
  return bytes;
}

}  // namespace eventlog::inline v1::internal
