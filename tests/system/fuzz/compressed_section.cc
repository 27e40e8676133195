// Input: a flag byte, the expected uncompressed size (u32), and an LZ4 frame. Flag bit 0 fixes the
// checksum of the frame header.
#include <xxhash.h>

#include <string>

#include "format/compression.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

// Fixes the frame descriptor after the magic number. It has two bytes, a content size and a
// dictionary ID if the first byte flags them, and a one-byte checksum of all that.
void MakeDescriptorGood(std::string* frame) {
  if (frame->size() < 5) return;
  const auto flags = static_cast<unsigned char>((*frame)[4]);
  const std::size_t bytes = 2u + ((flags & 8) != 0 ? 8u : 0u) + ((flags & 1) != 0 ? 4u : 0u);
  if (frame->size() <= 4 + bytes) return;
  (*frame)[4 + bytes] = static_cast<char>(XXH32(frame->data() + 4, bytes, 0) >> 8);
}

}  // namespace

FUZZ_TARGET(compressed_section) {
  const auto how = Take<uint8_t>(&input);
  const auto expected_bytes = Take<uint32_t>(&input);
  std::string frame(input);
  if ((how & 1) != 0) MakeDescriptorGood(&frame);
  std::string contents;
  const absl::Status status = WithBudget(256 * (frame.size() + 1), [&] {
    return internal::DecompressLz4(frame, expected_bytes, &contents);
  });
  if (!status.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(status));
    return Outcome::kRejected;
  }
  EVENTLOG_ASSERT(contents.size() == expected_bytes);
  std::string again;
  EVENTLOG_ASSERT(
      internal::DecompressLz4(internal::CompressLz4(contents), contents.size(), &again).ok());
  EVENTLOG_ASSERT(again == contents);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
