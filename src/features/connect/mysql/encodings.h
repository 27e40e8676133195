// The encodings of numbers and compressed data that several parts of a binlog use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/bytes.h"

namespace eventlog::inline v1::mysql {

// The largest max_allowed_packet, which limits values and events.
inline constexpr uint64_t kMaxPacketBytes = uint64_t{1} << 30;

uint64_t BigEndian(std::string_view bytes);
uint64_t LittleEndian(std::string_view bytes);
// Reads one byte, or a u16, u24 or u64 after the byte 252, 253 or 254.
uint64_t ReadPacked(internal::ByteReader* reader);
// Returns the number as JSON.
std::string ReadDecimal(unsigned precision, unsigned scale, internal::ByteReader* reader);
// Formats 16 bytes as "f47ac10b-58cc-4372-a567-0e02b2c3d400".
std::string UuidOf(std::string_view bytes);

// Decompresses a value or an event of MariaDB. Its first byte holds the compression method and the
// width in bytes of the next field, which is the uncompressed size.
absl::StatusOr<std::string> Uncompress(std::string_view bytes);

}  // namespace eventlog::inline v1::mysql
