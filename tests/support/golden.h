// Reads the golden files in tests/support/golden/.
#pragma once

#include <fstream>
#include <iterator>
#include <string>

#include "support/environment.h"
#include "support/paths.h"

namespace eventlog::test {

inline std::string GoldenPath(const std::string& name, int version) {
  return SourcePath("tests/support/golden/v" + std::to_string(version) + "/" + name + ".bin");
}

inline std::string OldGolden(const std::string& name, int version) {
  std::ifstream file(GoldenPath(name, version), std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Returns the golden file's bytes. With EVENTLOG_UPDATE_GOLDEN=1, first writes `encoded` to it.
inline std::string Golden(const std::string& name, const std::string& encoded, int version = 1) {
  if (FromEnvironment("EVENTLOG_UPDATE_GOLDEN", 0) == 1) {
    std::ofstream(GoldenPath(name, version), std::ios::binary) << encoded;
  }
  return OldGolden(name, version);
}

}  // namespace eventlog::test
