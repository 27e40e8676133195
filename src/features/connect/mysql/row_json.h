// Formats rows as JSON. A value gets the same JSON text whether it was read from the binlog
// or from a query result.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::inline v1::mysql {

// One row, as the JSON text of each column's value. An empty string means that the binlog omits the
// column.
using Row = std::vector<std::string>;

struct Table {
  std::string name = {};                  // "shop.orders"
  std::vector<std::string> columns = {};  // column names
  std::vector<std::size_t> key = {};      // indexes of the primary key columns, in key order
};

// Returns the row as a flat JSON object.
std::string RowToJson(const Table& table, const Row& row);
// Returns the primary key as a flat JSON object, or nullopt if the table has none.
std::optional<std::string> KeyToJson(const Table& table, const Row& row);

std::string TextToJson(std::string_view utf8);
std::string BytesToJson(std::string_view bytes);                      // base64
std::string IntegerToJson(std::string_view bytes, bool is_unsigned);  // little-endian
// Converts a number as the server prints it, possibly with leading zeros from ZEROFILL.
std::string NumberToJson(std::string_view digits);
std::string FloatToJson(float number);
std::string DoubleToJson(double number);
std::string BitsToJson(std::string_view big_endian);  // as an integer
// These functions convert times as the server prints them: "2026-12-21 09:30:00.5".
std::string DateTimeToJson(std::string_view text);
std::string TimestampToJson(std::string_view utc);

}  // namespace eventlog::inline v1::mysql
