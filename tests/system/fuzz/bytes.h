// Helpers for the fuzz targets: splitting the input, fixing checksums, and checking views and
// errors.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::test {

// Removes and returns an integer from the front of the input. Returns zero once it is exhausted.
template <typename T>
T Take(std::string_view* input) {
  std::string bytes(input->substr(0, sizeof(T)));
  bytes.resize(sizeof(T));
  input->remove_prefix(std::min(input->size(), sizeof(T)));
  return internal::LoadLe<T>(bytes.data());
}

// Removes and returns up to `bytes` bytes from the front of the input.
inline std::string_view TakeBytes(std::string_view* input, std::size_t bytes) {
  const std::string_view taken = input->substr(0, bytes);
  input->remove_prefix(taken.size());
  return taken;
}

// Whether a decoder may return this error: the data is corrupt, or has a newer format.
inline bool IsDecodeError(const absl::Status& status) {
  return (absl::IsDataLoss(status) && ReasonOf(status) == ErrorReason::kCorruptData) ||
         (absl::IsUnimplemented(status) && ReasonOf(status) == ErrorReason::kNewerFormat);
}

inline bool Within(std::string_view bytes, const char* begin, const char* end) {
  return bytes.data() <= begin && begin <= end && end <= bytes.data() + bytes.size();
}

// Stores a valid checksum in the header at the start of `bytes`, whatever its type. Otherwise the
// fuzzer would never reach the code after a checksum test. Does nothing if the header is truncated.
inline void FixHeaderChecksum(char* bytes, std::size_t size, uint64_t seed) {
  if (size < internal::kPreambleBytes) return;
  const std::size_t header_bytes = internal::LoadLe<uint16_t>(bytes + 6);
  if (header_bytes < 16 || header_bytes > std::min(size, internal::kMaxHeaderBytes)) return;
  internal::StoreLe(bytes + header_bytes - 8, internal::Hash64({bytes, header_bytes - 8}, seed));
}

// The same for a file with a header and a body, whose checksum is stored at `body_hash_at`.
inline void FixChecksums(std::string* file, const internal::HeaderFormat& format, uint64_t seed,
                         std::size_t body_hash_at) {
  if (file->size() < format.header_bytes) return;
  const std::string_view body = std::string_view(*file).substr(format.header_bytes);
  internal::StoreLe(file->data() + body_hash_at, internal::Hash64(body, seed));
  FixHeaderChecksum(file->data(), file->size(), seed);
}

}  // namespace eventlog::test
