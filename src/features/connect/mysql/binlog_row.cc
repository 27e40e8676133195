#include "connect/mysql/binlog_row.h"

#include <arpa/inet.h>
#include <mysql.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "base/text.h"
#include "connect/mysql/binary_json.h"
#include "connect/mysql/encodings.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using internal::ByteReader;

// --- times, with fractional seconds in up to three bytes

std::size_t FractionBytes(const BinlogColumn& column) {
  return (std::min(column.length, 6U) + 1) / 2;
}

// Formats fractional seconds, such as ".50" for a column with two digits.
std::string FractionOf(const BinlogColumn& column, uint64_t fraction) {
  if (column.length == 0) return "";
  const std::string digits = fmt::format("{:0{}}", fraction, 2 * FractionBytes(column));
  return "." + digits.substr(0, column.length);
}

std::string ReadDate(ByteReader* reader) {
  const uint64_t date = LittleEndian(reader->ReadBytes(3));
  return fmt::format("\"{:04}-{:02}-{:02}\"", date >> 9, date >> 5 & 15, date & 31);
}

std::string ReadTime(const BinlogColumn& column, ByteReader* reader) {
  const std::size_t fraction_bits = 8 * FractionBytes(column);
  const uint64_t zero = uint64_t{0x800000} << fraction_bits;
  const uint64_t stored = BigEndian(reader->ReadBytes(3 + FractionBytes(column)));
  const uint64_t time = stored < zero ? zero - stored : stored - zero;
  const uint64_t whole = time >> fraction_bits;
  return fmt::format("\"{}{:02}:{:02}:{:02}{}\"", stored < zero ? "-" : "", whole >> 12 & 0x3ff,
                     whole >> 6 & 63, whole & 63,
                     FractionOf(column, time & ((uint64_t{1} << fraction_bits) - 1)));
}

std::string ReadDateTime(const BinlogColumn& column, ByteReader* reader) {
  const uint64_t time = BigEndian(reader->ReadBytes(5)) & 0x7f'ffff'ffff;
  const uint64_t fraction = BigEndian(reader->ReadBytes(FractionBytes(column)));
  const uint64_t month = time >> 22;
  return DateTimeToJson(fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}{}", month / 13, month % 13,
                                    time >> 17 & 31, time >> 12 & 31, time >> 6 & 63, time & 63,
                                    FractionOf(column, fraction)));
}

std::string ReadTimestamp(const BinlogColumn& column, ByteReader* reader) {
  const auto seconds = static_cast<int64_t>(BigEndian(reader->ReadBytes(4)));
  const uint64_t fraction = BigEndian(reader->ReadBytes(FractionBytes(column)));
  const std::string text =
      seconds == 0 ? "0000-00-00 00:00:00"
                   : absl::FormatTime("%E4Y-%m-%d %H:%M:%S", absl::FromUnixSeconds(seconds),
                                      absl::UTCTimeZone());
  return TimestampToJson(text + FractionOf(column, fraction));
}

// --- strings and binary data

std::string AddressOf(int family, std::string_view bytes) {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  inet_ntop(family, bytes.data(), text.data(), text.size());
  return text.data();
}

absl::StatusOr<std::string> TextOrBytes(const BinlogColumn& column, std::string_view bytes,
                                        Charsets* charsets) {
  if (column.collation != kBinaryCollation) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string text, charsets->ToUtf8(column.collation, bytes));
    return TextToJson(text);
  }
  if (column.type != MYSQL_TYPE_STRING) return BytesToJson(bytes);
  std::string whole(bytes);
  whole.resize(column.length);  // restore the trailing zero bytes that the binlog omits
  if (column.data_type == "uuid") return TextToJson(UuidOf(whole));
  if (column.data_type == "inet4") return TextToJson(AddressOf(AF_INET, whole));
  if (column.data_type == "inet6") return TextToJson(AddressOf(AF_INET6, whole));
  return BytesToJson(whole);
}

absl::StatusOr<std::string> CompressedToJson(const BinlogColumn& column, std::string_view bytes,
                                             Charsets* charsets) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string whole, Uncompress(bytes));
  return TextOrBytes(column, whole, charsets);
}

absl::StatusOr<std::string> DocumentToJson(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string text, BinaryJsonToText(bytes));
  return TextToJson(text);
}

std::string NameOf(const BinlogColumn& column, uint64_t number) {
  return number > 0 && number <= column.names.size() ? column.names[number - 1] : "";
}

std::string NamesOf(const BinlogColumn& column, uint64_t bits) {
  std::string names;
  for (; bits != 0; bits &= bits - 1) {
    absl::StrAppend(&names, names.empty() ? "" : ",",
                    NameOf(column, static_cast<uint64_t>(std::countr_zero(bits)) + 1));
  }
  return names;
}

absl::StatusOr<std::string> ReadValue(const BinlogColumn& column, Charsets* charsets,
                                      ByteReader* reader) {
  const auto integer = [&](std::size_t size) {
    return IntegerToJson(reader->ReadBytes(size), column.is_unsigned);
  };
  const auto sized = [&](std::size_t size) {
    return reader->ReadBytes(LittleEndian(reader->ReadBytes(size)));
  };
  switch (column.type) {
    case MYSQL_TYPE_TINY:
      return integer(1);
    case MYSQL_TYPE_SHORT:
      return integer(2);
    case MYSQL_TYPE_INT24:
      return integer(3);
    case MYSQL_TYPE_LONG:
      return integer(4);
    case MYSQL_TYPE_LONGLONG:
      return integer(8);
    case MYSQL_TYPE_YEAR: {
      const int year = reader->Read<uint8_t>();
      return fmt::format("{}", year == 0 ? 0 : 1900 + year);
    }
    case MYSQL_TYPE_FLOAT:
      return FloatToJson(std::bit_cast<float>(reader->Read<uint32_t>()));
    case MYSQL_TYPE_DOUBLE:
      return DoubleToJson(std::bit_cast<double>(reader->Read<uint64_t>()));
    case MYSQL_TYPE_NEWDECIMAL:
      return ReadDecimal(column.length, column.scale, reader);
    case MYSQL_TYPE_BIT:
      return BitsToJson(reader->ReadBytes(column.length));
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_NEWDATE:
      return ReadDate(reader);
    case MYSQL_TYPE_TIME2:
      return ReadTime(column, reader);
    case MYSQL_TYPE_DATETIME2:
      return ReadDateTime(column, reader);
    case MYSQL_TYPE_TIMESTAMP2:
      return ReadTimestamp(column, reader);
    case MYSQL_TYPE_ENUM:
      return TextToJson(NameOf(column, LittleEndian(reader->ReadBytes(column.length))));
    case MYSQL_TYPE_SET:
      return TextToJson(NamesOf(column, LittleEndian(reader->ReadBytes(column.length))));
    case MYSQL_TYPE_STRING:
    case MYSQL_TYPE_VARCHAR:
    case MYSQL_TYPE_VAR_STRING:
      return TextOrBytes(column, sized(column.length > 255 ? 2 : 1), charsets);
    case MYSQL_TYPE_BLOB:
    case MYSQL_TYPE_GEOMETRY:
    case kVector:
      return TextOrBytes(column, sized(column.length), charsets);
    case MYSQL_TYPE_JSON:
      return DocumentToJson(sized(column.length));
    case kVarcharCompressed:
      return CompressedToJson(column, sized(column.length > 255 ? 2 : 1), charsets);
    case kBlobCompressed:
      return CompressedToJson(column, sized(column.length), charsets);
    default:
      return absl::UnimplementedError(fmt::format(
          "obsolete column type {}; convert it with ALTER TABLE ... FORCE", column.type));
  }
}

bool HasBit(std::string_view bits, std::size_t i) {
  return i / 8 < bits.size() && (static_cast<unsigned char>(bits[i / 8]) >> i % 8 & 1) != 0;
}

}  // namespace

absl::Status ReadRow(const BinlogTable& table, std::string_view present, Charsets* charsets,
                     ByteReader* reader, Row* row) {
  const std::size_t columns = table.columns.size();
  row->resize(columns);
  std::size_t count = 0;
  for (std::size_t i = 0; i < columns; ++i) count += HasBit(present, i) ? 1 : 0;
  const std::string_view nulls = reader->ReadBytes((count + 7) / 8);
  std::size_t at = 0;
  for (std::size_t i = 0; i < columns; ++i) {
    if (!HasBit(present, i)) continue;
    if (HasBit(nulls, at++)) {
      (*row)[i] = "null";
      continue;
    }
    auto value = ReadValue(table.columns[i], charsets, reader);
    if (!value.ok()) {
      return absl::Status(value.status().code(),
                          fmt::format("column {} of {}: {}", table.table.columns[i],
                                      table.table.name, internal::ToStd(value.status().message())));
    }
    (*row)[i] = *std::move(value);
  }
  if (reader->ok()) return absl::OkStatus();
  return absl::DataLossError("the binlog contains a truncated row of table " + table.table.name);
}

}  // namespace eventlog::inline v1::mysql
