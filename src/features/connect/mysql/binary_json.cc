// A document is a type byte and a value. Objects and arrays have this layout, in which a word has
// two bytes, or four in the large types, and offsets count from the start of the value:
//
//   word count | word size | for each key: word offset, u16 size
//   for each value: u8 type, word offset or the value itself if it fits | keys | values
#include "connect/mysql/binary_json.h"

#include <mysql.h>

#include <bit>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "connect/mysql/encodings.h"
#include "connect/mysql/row_json.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using internal::ByteReader;

enum JsonType : uint8_t {
  kSmallObject,
  kLargeObject,
  kSmallArray,
  kLargeArray,
  kLiteral,
  kInt16,
  kUint16,
  kInt32,
  kUint32,
  kInt64,
  kUint64,
  kDouble,
  kString,
  kOpaque = 15
};

// The server prints the shortest digits, and uses an exponent beyond 15 places.
std::string DoubleText(double number) {
  constexpr int kMaxPlaces = 15;
  const std::string shortest = fmt::format("{}", std::abs(number));
  const std::size_t exponent = std::min(shortest.find('e'), shortest.size());
  const std::size_t point = std::min(shortest.find('.'), exponent);
  std::string digits = shortest.substr(0, exponent);
  std::erase(digits, '.');
  const std::size_t zeros = std::min(digits.find_first_not_of('0'), digits.size() - 1);
  int whole = static_cast<int>(point) - static_cast<int>(zeros);  // digits before the point
  if (exponent < shortest.size()) {
    whole += static_cast<int>(std::strtol(shortest.c_str() + exponent + 1, nullptr, 10));
  }
  const std::string sign = std::signbit(number) ? "-" : "";
  if (number == 0) return sign + "0.0";
  digits = digits.substr(zeros, digits.find_last_not_of('0') + 1 - zeros);
  const auto places = static_cast<std::size_t>(std::abs(whole));
  if (whole <= -kMaxPlaces || (whole > kMaxPlaces && digits.size() <= places)) {
    if (digits.size() > 1) digits.insert(1, ".");
    return absl::StrCat(sign, digits, "e", whole - 1);
  }
  if (whole <= 0) return absl::StrCat(sign, "0.", std::string(places, '0'), digits);
  if (digits.size() <= places) digits.resize(places + 1, '0');
  return sign + digits.insert(places, ".");
}

std::string TimeValueText(int type, int64_t packed) {
  const uint64_t size = packed < 0 ? -static_cast<uint64_t>(packed) : static_cast<uint64_t>(packed);
  const uint64_t time = size >> 24;
  const uint64_t month = time >> 22;
  const std::string date =
      fmt::format("{:04}-{:02}-{:02}", month / 13, month % 13, time >> 17 & 31);
  if (type == MYSQL_TYPE_DATE) return date;
  const bool has_date = type != MYSQL_TYPE_TIME;
  return fmt::format("{}{:02}:{:02}:{:02}.{:06}",
                     has_date     ? date + " "
                     : packed < 0 ? "-"
                                  : "",
                     time >> 12 & (has_date ? 31 : 0x3ff), time >> 6 & 63, time & 63,
                     size & 0xffffff);
}

// Formats a value of an SQL type that JSON lacks.
std::string OpaqueText(int type, std::string_view bytes) {
  constexpr int kBase64LineLetters = 76;
  ByteReader reader(bytes);
  switch (type) {
    case MYSQL_TYPE_NEWDECIMAL: {
      const unsigned precision = reader.Read<uint8_t>();
      const unsigned scale = reader.Read<uint8_t>();
      return ReadDecimal(precision, scale, &reader);
    }
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_TIME:
    case MYSQL_TYPE_DATETIME:
    case MYSQL_TYPE_TIMESTAMP:
      return TextToJson(TimeValueText(type, reader.Read<int64_t>()));
    case MYSQL_TYPE_VAR_STRING:
      return TextToJson(bytes);
    default:
      return fmt::format("\"base64:type{}:{}\"", type,
                         absl::StrJoin(absl::StrSplit(absl::Base64Escape(internal::ToAbsl(bytes)),
                                                      absl::ByLength(kBase64LineLetters)),
                                       "\\n"));
  }
}

std::string_view ReadSizedBytes(ByteReader* reader) {
  uint64_t size = 0;
  for (unsigned shift = 0; shift < 35; shift += 7) {
    const uint64_t byte = reader->Read<uint8_t>();
    size |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return reader->ReadBytes(size);
}

class JsonPrinter {
 public:
  // Offsets can refer to the same bytes many times, so the size of the text needs a limit. A
  // decimal of 255 digits has the longest text for its size.
  explicit JsonPrinter(std::size_t document_bytes) : max_bytes_(16 * document_bytes + 1024) {}

  // `bytes` begin with the value. These return false if it is malformed.
  bool Print(unsigned type, std::string_view bytes, int depth) {
    constexpr int kMaxDepth = 100;
    if (depth > kMaxDepth || text_.size() > max_bytes_) return false;
    return type <= kLargeArray ? PrintContainer(type, bytes, depth) : PrintScalar(type, bytes);
  }
  std::string TakeText() { return std::move(text_); }

 private:
  bool PrintContainer(unsigned type, std::string_view bytes, int depth) {
    const std::size_t word = type % 2 == 0 ? 2 : 4;
    const bool is_object = type <= kLargeObject;
    ByteReader values(bytes);
    const uint64_t count = LittleEndian(values.ReadBytes(word));
    values.ReadBytes(word);
    ByteReader keys(values.ReadBytes(is_object ? count * (word + 2) : 0));
    const auto from = [bytes](std::string_view offset) {
      return bytes.substr(std::min<uint64_t>(LittleEndian(offset), bytes.size()));
    };
    text_ += is_object ? '{' : '[';
    for (uint64_t i = 0; i < count; ++i) {
      if (i > 0) text_ += ", ";
      if (is_object) {
        ByteReader key(from(keys.ReadBytes(word)));
        absl::StrAppend(&text_, TextToJson(key.ReadBytes(keys.Read<uint16_t>())), ": ");
        if (!key.ok()) return false;
      }
      const unsigned inner = values.Read<uint8_t>();
      const std::string_view entry = values.ReadBytes(word);
      const bool is_inline = inner >= kLiteral && inner <= (word == 2 ? kUint16 : kUint32);
      if (!values.ok() || !Print(inner, is_inline ? entry : from(entry), depth + 1)) return false;
    }
    text_ += is_object ? '}' : ']';
    return values.ok();
  }

  bool PrintScalar(unsigned type, std::string_view bytes) {
    ByteReader reader(bytes);
    if (type == kLiteral) {
      const uint8_t literal = reader.Read<uint8_t>();
      text_ += literal == 0 ? "null" : literal == 1 ? "true" : "false";
    } else if (type <= kUint64) {
      const std::size_t size = std::size_t{2} << (type - kInt16) / 2;
      text_ += IntegerToJson(reader.ReadBytes(size), /*is_unsigned=*/type % 2 == 0);
    } else if (type == kDouble) {
      const auto number = std::bit_cast<double>(reader.Read<uint64_t>());
      if (!std::isfinite(number)) return false;
      text_ += DoubleText(number);
    } else if (type == kString) {
      text_ += TextToJson(ReadSizedBytes(&reader));
    } else if (type == kOpaque) {
      const int sql_type = reader.Read<uint8_t>();
      text_ += OpaqueText(sql_type, ReadSizedBytes(&reader));
    } else {
      return false;
    }
    return reader.ok();
  }

  const std::size_t max_bytes_;
  std::string text_;
};

}  // namespace

absl::StatusOr<std::string> BinaryJsonToText(std::string_view bytes) {
  if (bytes.empty()) return "null";  // in a NOT NULL column that was never set
  JsonPrinter printer(bytes.size());
  if (!printer.Print(static_cast<unsigned char>(bytes[0]), bytes.substr(1), 0)) {
    return absl::DataLossError("malformed binary JSON");
  }
  return printer.TakeText();
}

}  // namespace eventlog::inline v1::mysql
