// Fills parts of files with zeros.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

inline constexpr std::array<char, 4 << 10> kZeros = {};

// Writes zeros from `begin` up to `end`.
absl::Status WriteZeros(File* file, int64_t begin, int64_t end);

// Overwrites the blocks below `end` that are not all zeros, and syncs the file if there were any.
absl::Status EraseContents(File* file, int64_t end);

inline bool IsAllZeros(std::string_view block) {  // of at most kZeros.size() bytes
  return block == std::string_view(kZeros.data(), block.size());
}

}  // namespace eventlog::inline v1::internal
