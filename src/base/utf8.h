// UTF-8 helpers for untrusted text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::inline v1::internal {

// Returns the length in bytes of the UTF-8 character at `at`, or 0 if the sequence is truncated,
// overlong, a surrogate or above U+10FFFF.
std::size_t Utf8CharBytes(std::string_view text, std::size_t at);

// Appends the UTF-8 encoding of a code point.
void AppendUtf8(uint32_t point, std::string* to);

}  // namespace eventlog::inline v1::internal
