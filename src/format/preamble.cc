#include "format/preamble.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kHashBytes = 8;

absl::Status CorruptHeader(const HeaderFormat& format, std::string_view why) {
  return Corrupt(fmt::format("{} header", format.name), why);
}

absl::Status NewerFormat(std::string_view what, uint16_t version, uint16_t newest) {
  return MakeError(
      ErrorReason::kNewerFormat,
      fmt::format("{} has format version {}; this program reads up to {}", what, version, newest));
}

}  // namespace

void FinishHeader(char* header, const HeaderFormat& format, uint64_t seed) {
  EVENTLOG_ASSERT(format.header_bytes >= kPreambleBytes + kHashBytes &&
                  format.header_bytes <= kMaxHeaderBytes && format.header_bytes % 8 == 0);
  StoreLe(header, format.magic);
  StoreLe(header + 4, format.version);
  StoreLe(header + 6, format.header_bytes);
  const std::size_t hashed = format.header_bytes - kHashBytes;
  StoreLe(header + hashed, Hash64({header, hashed}, seed));
}

absl::Status CheckHeader(std::string_view bytes, const HeaderFormat& format, uint64_t seed) {
  if (bytes.size() < kPreambleBytes) return CorruptHeader(format, "truncated");
  if (LoadLe<uint32_t>(bytes.data()) != format.magic) return CorruptHeader(format, "wrong magic");
  const auto version = LoadLe<uint16_t>(bytes.data() + 4);
  const std::size_t header_bytes = LoadLe<uint16_t>(bytes.data() + 6);
  if (header_bytes < kPreambleBytes + kHashBytes || header_bytes > kMaxHeaderBytes ||
      header_bytes % 8 != 0) {
    return CorruptHeader(format, fmt::format("invalid length {}", header_bytes));
  }
  if (bytes.size() < header_bytes) return CorruptHeader(format, "truncated");
  const std::size_t hashed = header_bytes - kHashBytes;
  if (Hash64(bytes.substr(0, hashed), seed) != LoadLe<uint64_t>(bytes.data() + hashed)) {
    return CorruptHeader(format, "checksum mismatch");
  }
  if (version > format.version) return NewerFormat(format.name, version, format.version);
  // An older version is an error here: to read one, the caller passes the HeaderFormat of that
  // version.
  if (version != format.version || header_bytes != format.header_bytes) {
    return CorruptHeader(format, fmt::format("format version {} cannot have a header of {} bytes",
                                             version, header_bytes));
  }
  return absl::OkStatus();
}

absl::Status ReadVersion(ByteReader* reader, std::string_view what, uint16_t newest) {
  const auto version = reader->Read<uint16_t>();
  if (!reader->ok() || version == 0) return Corrupt(what, "its format version is missing");
  return version > newest ? NewerFormat(what, version, newest) : absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
