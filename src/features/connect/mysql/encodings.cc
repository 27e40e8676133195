#include "connect/mysql/encodings.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "connect/mysql/row_json.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using internal::ByteReader;

// A decimal has groups of nine digits in four bytes each, with leftover digits at both ends.
constexpr unsigned kGroupDigits = 9;
constexpr std::array<std::size_t, kGroupDigits + 1> kGroupBytes = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};

std::size_t BytesOfDigits(unsigned digits) {
  return digits / kGroupDigits * 4 + kGroupBytes[digits % kGroupDigits];
}

}  // namespace

uint64_t BigEndian(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

uint64_t LittleEndian(std::string_view bytes) {
  uint64_t number = 0;
  for (std::size_t i = bytes.size(); i-- > 0;) {
    number = number << 8 | static_cast<unsigned char>(bytes[i]);
  }
  return number;
}

uint64_t ReadPacked(ByteReader* reader) {
  const uint64_t first = reader->Read<uint8_t>();
  switch (first) {
    case 252:
      return reader->Read<uint16_t>();
    case 253: {
      const uint64_t low = reader->Read<uint16_t>();
      return low | uint64_t{reader->Read<uint8_t>()} << 16;
    }
    case 254:
      return reader->Read<uint64_t>();
    default:
      return first;
  }
}

std::string ReadDecimal(unsigned precision, unsigned scale, ByteReader* reader) {
  const unsigned whole = precision - std::min(scale, precision);
  std::string bytes(reader->ReadBytes(BytesOfDigits(whole) + BytesOfDigits(scale)));
  if (bytes.empty()) return "0";
  const bool is_negative = (bytes[0] & 0x80) == 0;
  bytes[0] = static_cast<char>(bytes[0] ^ 0x80);
  if (is_negative) {
    for (char& byte : bytes) byte = static_cast<char>(~byte);
  }
  std::string digits;
  std::size_t at = 0;
  const auto add = [&](unsigned count) {
    const std::size_t size = kGroupBytes[count];
    if (count > 0) {
      fmt::format_to(std::back_inserter(digits), "{:0{}}",
                     BigEndian(std::string_view(bytes).substr(at, size)), count);
    }
    at += size;
  };
  add(whole % kGroupDigits);
  for (unsigned i = 0; i < whole / kGroupDigits; ++i) add(kGroupDigits);
  if (digits.empty()) digits = "0";
  if (scale > 0) digits += '.';
  for (unsigned i = 0; i < scale / kGroupDigits; ++i) add(kGroupDigits);
  add(scale % kGroupDigits);
  return NumberToJson(is_negative ? "-" + digits : digits);
}

absl::StatusOr<std::string> Uncompress(std::string_view bytes) {
  constexpr uint64_t kMaxRatio = 1032;  // of zlib
  const absl::Status error = absl::DataLossError("cannot decompress data in the binlog");
  if (bytes.empty()) return std::string();
  const auto method = static_cast<unsigned char>(bytes[0]);
  if (method == 0) return std::string(bytes.substr(1));
  const std::size_t header = 1 + (method & 7);
  const uint64_t size = BigEndian(bytes.substr(1, method & 7));
  if (method >> 4 != 8 || bytes.size() < header ||
      size > std::min(kMaxPacketBytes, kMaxRatio * bytes.size()))
    return error;
  std::string whole(size, '\0');
  z_stream stream = {};
  const bool has_header = (method & 8) == 0;
  if (inflateInit2(&stream, has_header ? MAX_WBITS : -MAX_WBITS) != Z_OK) return error;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data() + header));
  stream.avail_in = static_cast<uInt>(bytes.size() - header);
  stream.next_out = reinterpret_cast<Bytef*>(whole.data());
  stream.avail_out = static_cast<uInt>(size);
  const int result = inflate(&stream, Z_FINISH);
  inflateEnd(&stream);
  if (result != Z_STREAM_END || stream.avail_out != 0) return error;
  return whole;
}

std::string UuidOf(std::string_view bytes) {
  std::string text = absl::BytesToHexString(internal::ToAbsl(bytes));
  for (const unsigned dash : {8U, 13U, 18U, 23U}) text.insert(dash, 1, '-');
  return text;
}

}  // namespace eventlog::inline v1::mysql
