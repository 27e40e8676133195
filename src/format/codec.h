// Compression codecs for the records of a batch. LZ4 is built in. The others are needed only for
// batches from Kafka clients, and eventlog::kafka registers them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// Mask for the codec, which is stored in the lowest three bits of a batch's attributes.
inline constexpr uint16_t kCompressionMask = 0x7;
enum class Codec : uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };

inline Codec CodecOf(uint16_t attributes) {
  return static_cast<Codec>(attributes & kCompressionMask);
}
inline uint16_t WithCodec(uint16_t attributes, Codec codec) {
  return static_cast<uint16_t>((attributes & ~kCompressionMask) | static_cast<uint16_t>(codec));
}

// Decompresses `bytes` into *to. Fails with DataLoss (kCorruptData) if the input is invalid or the
// result does not have exactly `uncompressed_bytes`. Allocates little more than that size.
using Decompressor = absl::Status (*)(std::string_view bytes, std::size_t uncompressed_bytes,
                                      std::string* to);

// Registers a codec for all logs of this process. Thread-safe.
void AddCodec(Codec codec, Decompressor decompressor);

// Calls the codec's Decompressor. Returns Unimplemented if the codec is not registered.
absl::Status Decompress(Codec codec, std::string_view bytes, std::size_t uncompressed_bytes,
                        std::string* to);

}  // namespace eventlog::inline v1::internal
