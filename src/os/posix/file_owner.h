// Finds the user who owns a file.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <optional>
#include <string>

namespace eventlog::inline v1::internal {

// Follows symbolic links. Returns nullopt if the file does not exist or cannot be examined.
inline std::optional<uint32_t> OwnerOfFile(const std::string& path) {
  struct stat status = {};
  if (stat(path.c_str(), &status) != 0) return std::nullopt;
  return status.st_uid;
}

}  // namespace eventlog::inline v1::internal
