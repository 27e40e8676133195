// Every header in every file begins and ends like this (docs/format.md, "Headers"):
//
//   0        4         6              8                       n-8        n
//   | magic  | version | header_bytes | fields ...            | hash     |
//
// The hash is XXH3-64 over [0, n-8), seeded with the identity of the data that the header belongs
// to. Readers verify the hash before they use the version. A correct hash with an unknown version
// means a newer format (Unimplemented); every other mismatch is corruption (DataLoss).
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "base/bytes.h"

namespace eventlog::inline v1::internal {

struct HeaderFormat {
  const char* name;       // for messages: "record batch"
  uint32_t magic;         // four ASCII letters, the first in the lowest byte
  uint16_t version;       // the version that is written, and the newest that is read
  uint16_t header_bytes;  // the header's length in that version
};

inline constexpr std::size_t kPreambleBytes = 8;
// The maximum header size in any format version, including future ones. A reader reads this many
// bytes to verify a header whose version it does not know yet.
inline constexpr std::size_t kMaxHeaderBytes = 512;

constexpr uint32_t Magic(const char (&letters)[5]) {
  return static_cast<uint32_t>(static_cast<unsigned char>(letters[0])) |
         static_cast<uint32_t>(static_cast<unsigned char>(letters[1])) << 8 |
         static_cast<uint32_t>(static_cast<unsigned char>(letters[2])) << 16 |
         static_cast<uint32_t>(static_cast<unsigned char>(letters[3])) << 24;
}

// Writes the preamble to header[0..8) and the hash to the last eight bytes. `header` has
// format.header_bytes bytes, and its fields must be set already.
void FinishHeader(char* header, const HeaderFormat& format, uint64_t seed);

// Checks the header at the start of `bytes`. Returns OK if it is intact and its version is
// supported. Fails with DataLoss (kCorruptData) if the magic, length or checksum is wrong, and with
// Unimplemented (kNewerFormat) if the version is too new.
absl::Status CheckHeader(std::string_view bytes, const HeaderFormat& format, uint64_t seed);

// Reads and checks the u16 format version at the start of data that has no header, such as a key or
// value of an internal topic. `newest` is the newest supported version. Fails with DataLoss
// (kCorruptData) if the version is missing, and with Unimplemented (kNewerFormat) if it is too new.
absl::Status ReadVersion(ByteReader* reader, std::string_view what, uint16_t newest);

}  // namespace eventlog::inline v1::internal
