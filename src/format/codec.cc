#include "format/codec.h"

#include <array>
#include <atomic>

#include "base/error.h"
#include "fmt/format.h"
#include "format/compression.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kCodecs = kCompressionMask + 1;
constexpr std::array<const char*, kCodecs> kNames = {"none", "gzip", "snappy", "LZ4",
                                                     "zstd", "5",    "6",      "7"};

std::array<std::atomic<Decompressor>, kCodecs> decompressors = {nullptr, nullptr, nullptr,
                                                                &DecompressLz4};

}  // namespace

void AddCodec(Codec codec, Decompressor decompressor) {
  decompressors[static_cast<std::size_t>(codec)].store(decompressor, std::memory_order_release);
}

absl::Status Decompress(Codec codec, std::string_view bytes, std::size_t uncompressed_bytes,
                        std::string* to) {
  const auto number = static_cast<std::size_t>(codec);
  const Decompressor decompressor = decompressors[number].load(std::memory_order_acquire);
  if (decompressor != nullptr) return decompressor(bytes, uncompressed_bytes, to);
  return MakeError(absl::StatusCode::kUnimplemented,
                   fmt::format("cannot read a record batch that a Kafka client compressed with {}; "
                               "call eventlog::AddKafkaCodecs() first",
                               kNames[number]));
}

}  // namespace eventlog::inline v1::internal
