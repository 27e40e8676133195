#include "connect/mysql/row_json.h"

#include <algorithm>
#include <cstdint>
#include <numeric>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "connect/mysql/encodings.h"
#include "fmt/format.h"
#include "text/escape.h"

namespace eventlog::inline v1::mysql {
namespace {

std::string ObjectOf(const Table& table, const Row& row, const std::vector<std::size_t>& columns) {
  std::string object = "{";
  for (const std::size_t column : columns) {
    if (object.size() > 1) object += ',';
    object += TextToJson(table.columns[column]);
    object += ':';
    object += row[column];
  }
  object += '}';
  return object;
}

}  // namespace

std::string RowToJson(const Table& table, const Row& row) {
  std::vector<std::size_t> all(table.columns.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  return ObjectOf(table, row, all);
}

std::optional<std::string> KeyToJson(const Table& table, const Row& row) {
  if (table.key.empty()) return std::nullopt;
  return ObjectOf(table, row, table.key);
}

std::string TextToJson(std::string_view utf8) {
  std::string json = "\"";
  for (const char letter : utf8) text::AppendEscaped(letter, &json);
  json += '"';
  return json;
}

std::string BytesToJson(std::string_view bytes) {
  return fmt::format("\"{}\"", absl::Base64Escape(internal::ToAbsl(bytes)));
}

std::string IntegerToJson(std::string_view bytes, bool is_unsigned) {
  const uint64_t number = LittleEndian(bytes);
  if (is_unsigned || bytes.empty()) return fmt::format("{}", number);
  const std::size_t unused = 64 - 8 * bytes.size();
  return fmt::format("{}", static_cast<int64_t>(number << unused) >> unused);
}

std::string NumberToJson(std::string_view digits) {
  const bool is_negative = digits.starts_with('-');
  if (is_negative) digits.remove_prefix(1);
  while (digits.size() > 1 && digits[0] == '0' && digits[1] != '.') digits.remove_prefix(1);
  return fmt::format("{}{}", is_negative ? "-" : "", digits);
}

std::string FloatToJson(float number) { return fmt::format("{}", number); }
std::string DoubleToJson(double number) { return fmt::format("{}", number); }

std::string BitsToJson(std::string_view big_endian) {
  return fmt::format("{}", BigEndian(big_endian));
}

std::string DateTimeToJson(std::string_view text) {
  std::string json = fmt::format("\"{}\"", text);
  std::replace(json.begin(), json.end(), ' ', 'T');
  return json;
}

std::string TimestampToJson(std::string_view utc) {
  return DateTimeToJson(fmt::format("{}Z", utc));
}

}  // namespace eventlog::inline v1::mysql
