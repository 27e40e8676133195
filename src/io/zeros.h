// Fills parts of files with zeros.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

inline constexpr std::array<char, 4 << 10> kZeros = {};

// Writes zeros from `begin` up to `end`.
absl::Status WriteZeros(File* file, int64_t begin, int64_t end);

// Like WriteZeros, but skips regions that are already zero, or beyond the end of the file. Returns
// whether it wrote anything.
absl::StatusOr<bool> EraseRange(File* file, int64_t begin, int64_t end);
// Erases the range before position `end`, and fsyncs the file if that wrote anything.
absl::Status EraseContents(File* file, int64_t end);

inline bool IsAllZeros(std::string_view block) {  // `block` must not be larger than kZeros
  return block == std::string_view(kZeros.data(), block.size());
}

}  // namespace eventlog::inline v1::internal
