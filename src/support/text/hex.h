// Hexadecimal decoding.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace eventlog::inline v1::text {

// Inverse of absl::BytesToHexString. Returns nullopt unless `digits` is an even number of lowercase
// hex digits. Abseil's own decoder is not used because it differs between Abseil versions.
inline std::optional<std::string> BytesFromHex(std::string_view digits) {
  const auto value_of = [](char digit) {
    if (digit >= '0' && digit <= '9') return digit - '0';
    if (digit >= 'a' && digit <= 'f') return digit - 'a' + 10;
    return -1;
  };
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  bytes.reserve(digits.size() / 2);
  for (std::size_t i = 0; i < digits.size(); i += 2) {
    const int high = value_of(digits[i]);
    const int low = value_of(digits[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes.push_back(static_cast<char>(high * 16 + low));
  }
  return bytes;
}

}  // namespace eventlog::inline v1::text
