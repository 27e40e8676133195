// The inner loops of JSON's reader and writer.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace eventlog::inline v1::text {

inline bool IsJsonBlank(char letter) {
  return letter == ' ' || letter == '\n' || letter == '\r' || letter == '\t';
}

// Returns the position of the first byte at or after `from` that needs escaping in a JSON string,
// or the size of `text`. With `or_non_ascii`, also stops at a byte that is not ASCII.
inline std::size_t FindSpecial(std::string_view text, std::size_t from, bool or_non_ascii = true) {
  constexpr uint64_t kEach = 0x0101'0101'0101'0101;
  constexpr uint64_t kHighBits = 0x80 * kEach;
  // Check eight bytes at a time. A subtraction sets the high bit of an ASCII byte if it is a
  // control character, a quote or a backslash. The borrow can only affect the bytes after that one.
  for (; from + sizeof(uint64_t) <= text.size(); from += sizeof(uint64_t)) {
    const auto bytes = internal::LoadLe<uint64_t>(text.data() + from);
    const uint64_t underflows =
        (bytes - ' ' * kEach) | ((bytes ^ '"' * kEach) - kEach) | ((bytes ^ '\\' * kEach) - kEach);
    const uint64_t special = (or_non_ascii ? underflows | bytes : underflows & ~bytes) & kHighBits;
    if (special != 0) return from + static_cast<std::size_t>(std::countr_zero(special)) / 8;
  }
  for (; from < text.size(); ++from) {
    const auto byte = static_cast<unsigned char>(text[from]);  // char may be signed or unsigned
    if (byte < ' ' || byte == '"' || byte == '\\' || (or_non_ascii && byte >= 0x80)) return from;
  }
  return text.size();
}

}  // namespace eventlog::inline v1::text
