// The library's checksum, XXH3. It detects accidental corruption, not tampering.
#pragma once

#include <cstdint>
#include <string_view>

namespace eventlog::inline v1::internal {

uint64_t Hash64(std::string_view bytes, uint64_t seed = 0);

// An XXH3-128 hash. Collisions are so unlikely that values with equal hashes can be treated as
// equal.
struct WideHash {
  uint64_t low = 0;
  uint64_t high = 0;
};
WideHash Hash128(std::string_view bytes, uint64_t seed);

}  // namespace eventlog::inline v1::internal
