// Parses a table map event, which describes a table before its first change in each transaction.
//
//   u48 number | u16 flags | u8 size, database, 0 | u8 size, name, 0 | packed number of columns
//   u8 type of each column | packed size, parameters of the types | bits: which may be null
//   fields up to the end: u8 kind | packed size | content
//
// libmariadb has its own parser for the trailing fields, but that parser does not handle all
// collations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/bytes.h"
#include "connect/mysql/charsets.h"
#include "connect/mysql/row_json.h"
#include "connect/mysql/table_types.h"

namespace eventlog::inline v1::mysql {

// Type codes of MariaDB's COMPRESSED columns and MySQL's VECTOR. libmariadb has no names for them.
inline constexpr int kBlobCompressed = 140;
inline constexpr int kVarcharCompressed = 141;
inline constexpr int kVector = 242;

struct BinlogColumn {
  int type = 0;  // an enum_field_types value; ENUM and SET columns have their own type, not STRING
  // The meaning depends on the column type. It is a number of bytes for the maximum length of a
  // CHAR or VARCHAR, the width of a BLOB's length prefix, or the size of a number. It is a number
  // of digits for the precision of a decimal or of fractional seconds.
  unsigned length = 0;
  unsigned scale = 0;  // digits after the decimal point
  bool is_unsigned = false;
  uint32_t collation = kBinaryCollation;
  std::vector<std::string> names = {};  // members of an ENUM or SET, in UTF-8
  std::string data_type = {};           // actual type of a BINARY column; see ColumnTypes
};

struct BinlogTable {
  Table table = {};
  // All columns in the binlog, which may include hidden columns after those of `table`.
  std::vector<BinlogColumn> columns = {};
  // Names of BINARY columns whose actual type is unknown, because the table no longer existed when
  // the server was queried.
  std::vector<std::string> untyped = {};
  // In a system-versioned table, the column that distinguishes current rows from history rows.
  std::optional<std::size_t> row_end = {};
};

// Returns the table name in a table map event, such as "shop.orders", or an empty string if the
// event is malformed.
std::string NameOfTable(std::string_view description);

// Parses a table map event. Metadata that the event lacks is taken from `types`, or else queried
// from the server. Fails with FailedPrecondition if the event has no column names because
// binlog_row_metadata was not FULL, and with DataLoss if it is malformed.
absl::StatusOr<BinlogTable> ReadTable(std::string_view bytes, TableTypes* types, MYSQL* session,
                                      Charsets* charsets);

}  // namespace eventlog::inline v1::mysql
