// LZ4 compression, in the frame format that Kafka uses for its codec 3.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// Returns one LZ4 frame with the content size in its header.
std::string CompressLz4(std::string_view bytes);

// Decompresses `frame`, which must be exactly one LZ4 frame, into *to. Fails with DataLoss
// (kCorruptData) if it is invalid or the result does not have exactly `uncompressed_bytes`. Never
// allocates more than that size, whatever size the frame's header states.
absl::Status DecompressLz4(std::string_view frame, std::size_t uncompressed_bytes, std::string* to);

}  // namespace eventlog::inline v1::internal
