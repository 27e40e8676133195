#include "load.h"

#include <random>

namespace eventlog::logs {

double SecondsSince(int64_t start_ns) { return static_cast<double>(NowNs() - start_ns) / 1e9; }

std::string IncompressibleValue(int64_t bytes) {
  std::mt19937 random(1);
  std::string value(static_cast<std::size_t>(bytes), '\0');
  for (char& byte : value) byte = static_cast<char>(random());
  return value;
}

}  // namespace eventlog::logs
