// XXH3 compiled for CPUs with AVX2, which halves the time to checksum a batch.
#pragma once

#include <cstddef>
#include <cstdint>

namespace eventlog::inline v1::internal {

// Returns the same as XXH3_64bits_withSeed. Call it only on a processor with AVX2.
uint64_t HashByAvx2(const char* bytes, std::size_t size, uint64_t seed);

}  // namespace eventlog::inline v1::internal
