// Finds a directory whose files are in memory, for tests in which fsync only costs time.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

namespace eventlog::test {

// Returns nullopt if /dev/shm is so small that a campaign would fill it, as in many containers.
inline std::optional<std::string> MemoryDirectory() {
  const std::string directory = "/dev/shm";
  std::error_code unknown;
  const auto space = std::filesystem::space(directory, unknown);
  const bool fits = !unknown && space.available >= 256 << 20;
  return fits && access(directory.c_str(), W_OK) == 0 ? std::optional(directory) : std::nullopt;
}

}  // namespace eventlog::test
