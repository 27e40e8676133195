// Reads, writes and corrupts files, such as those of a log.
#pragma once

#include <cstdint>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "base/assert.h"

namespace eventlog::test {

inline std::string ReadFileText(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

inline void WriteFileText(const std::string& path, std::string_view text) {
  std::ofstream(path, std::ios::binary | std::ios::trunc)
      .write(text.data(), static_cast<std::streamsize>(text.size()));
}

// The first segment of a log's first topic.
inline std::string FirstSegment(const std::string& log_directory, int32_t partition = 0) {
  return log_directory + "/segments/1-" + std::to_string(partition) + "/00000000000000000000.log";
}

inline void FlipByte(const std::string& path, std::size_t position) {
  std::string bytes = ReadFileText(path);
  EVENTLOG_ASSERT(position < bytes.size());
  bytes[position] = static_cast<char>(bytes[position] ^ 0x40);
  WriteFileText(path, bytes);
}

}  // namespace eventlog::test
