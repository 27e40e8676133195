#include "base/checksum.h"

// Inlines XXH3, because short inputs are hashed very frequently.
#define XXH_INLINE_ALL
#include <xxhash.h>

// The results of XXH3 changed until this version.
static_assert(XXH_VERSION_NUMBER >= 800, "eventlog needs xxHash 0.8.0 or later");

#include "absl/base/attributes.h"
#include "base/checksum_avx2.h"

namespace eventlog::inline v1::internal {
namespace {

// XXH3 uses vector instructions only for inputs of at least this size.
constexpr std::size_t kMinVectorBytes = 241;

uint64_t HashPlainly(const char* bytes, std::size_t size, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes, size, seed);
}

auto* FastestHash() {
#ifdef EVENTLOG_HASH_BY_AVX2  // set when checksum_avx2.cc is compiled
  if (__builtin_cpu_supports("avx2")) return &HashByAvx2;
#endif
  return &HashPlainly;
}

// Not inlined, so that hashing a short input needs no stack frame.
ABSL_ATTRIBUTE_NOINLINE uint64_t HashLong(std::string_view bytes, uint64_t seed) {
  static const auto fastest = FastestHash();
  return fastest(bytes.data(), bytes.size(), seed);
}

}  // namespace

uint64_t Hash64(std::string_view bytes, uint64_t seed) {
  if (bytes.size() < kMinVectorBytes) return HashPlainly(bytes.data(), bytes.size(), seed);
  return HashLong(bytes, seed);
}

WideHash Hash128(std::string_view bytes, uint64_t seed) {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  return {hash.low64, hash.high64};
}

}  // namespace eventlog::inline v1::internal
