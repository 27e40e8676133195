#include "connect/mysql/binlog_table.h"

#include <mariadb_rpl.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "connect/mysql/encodings.h"
#include "connect/mysql/session.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using internal::ByteReader;

struct Description {
  std::string_view database;
  std::string_view name;
  std::string_view types;
  std::string_view parameters;
  std::map<int, std::string_view> fields;  // by field kind
  bool ok = false;
};

std::string_view ReadPackedBytes(ByteReader* reader) {
  return reader->ReadBytes(ReadPacked(reader));
}

Description Split(std::string_view bytes) {
  ByteReader reader(bytes);
  Description description;
  reader.ReadBytes(8);
  description.database = reader.ReadBytes(reader.Read<uint8_t>());
  reader.ReadBytes(1);
  description.name = reader.ReadBytes(reader.Read<uint8_t>());
  reader.ReadBytes(1);
  description.types = ReadPackedBytes(&reader);
  description.parameters = ReadPackedBytes(&reader);
  reader.ReadBytes((description.types.size() + 7) / 8);
  while (reader.remaining() > 0) {
    const int kind = reader.Read<uint8_t>();
    description.fields[kind] = ReadPackedBytes(&reader);
  }
  description.ok = reader.ok();
  return description;
}

void ReadParameters(int type, ByteReader* parameters, BinlogColumn* column) {
  const auto next = [parameters] { return unsigned{parameters->Read<uint8_t>()}; };
  column->type = type;
  switch (type) {
    case MYSQL_TYPE_FLOAT:
    case MYSQL_TYPE_DOUBLE:
    case MYSQL_TYPE_BLOB:
    case MYSQL_TYPE_GEOMETRY:
    case MYSQL_TYPE_JSON:
    case kVector:
    case kBlobCompressed:
    case MYSQL_TYPE_TIMESTAMP2:
    case MYSQL_TYPE_DATETIME2:
    case MYSQL_TYPE_TIME2:
      column->length = next();
      break;
    case MYSQL_TYPE_VARCHAR:
    case MYSQL_TYPE_VAR_STRING:
    case kVarcharCompressed:
      column->length = parameters->Read<uint16_t>();
      break;
    case MYSQL_TYPE_NEWDECIMAL:
      column->length = next();
      column->scale = next();
      break;
    case MYSQL_TYPE_BIT: {
      const bool has_more_bits = next() > 0;
      column->length = next() + (has_more_bits ? 1 : 0);
      break;
    }
    case MYSQL_TYPE_STRING: {
      // Two bits of the type byte hold the highest bits of the length, inverted.
      const unsigned real_type = next();
      column->type = static_cast<int>(real_type | 0x30);
      column->length = next() | ((real_type & 0x30) ^ 0x30) << 4;
      break;
    }
    default:
      break;
  }
}

bool IsNumber(const BinlogColumn& column) {
  constexpr int kTypes[] = {MYSQL_TYPE_TINY,  MYSQL_TYPE_SHORT,    MYSQL_TYPE_INT24,
                            MYSQL_TYPE_LONG,  MYSQL_TYPE_LONGLONG, MYSQL_TYPE_YEAR,
                            MYSQL_TYPE_FLOAT, MYSQL_TYPE_DOUBLE,   MYSQL_TYPE_NEWDECIMAL};
  return std::find(std::begin(kTypes), std::end(kTypes), column.type) != std::end(kTypes);
}
bool IsMysqlText(const BinlogColumn& column) {
  constexpr int kTypes[] = {MYSQL_TYPE_STRING, MYSQL_TYPE_VARCHAR, MYSQL_TYPE_VAR_STRING,
                            MYSQL_TYPE_BLOB, kVector};
  return std::find(std::begin(kTypes), std::end(kTypes), column.type) != std::end(kTypes);
}
bool IsMariaDbText(const BinlogColumn& column) {
  return IsMysqlText(column) || column.type == MYSQL_TYPE_GEOMETRY ||
         column.type == kBlobCompressed || column.type == kVarcharCompressed;
}
bool IsEnum(const BinlogColumn& column) { return column.type == MYSQL_TYPE_ENUM; }
bool IsSet(const BinlogColumn& column) { return column.type == MYSQL_TYPE_SET; }
bool HasNames(const BinlogColumn& column) { return IsEnum(column) || IsSet(column); }

using Columns = std::vector<BinlogColumn*>;

Columns Select(std::vector<BinlogColumn>* columns, bool (*is_one)(const BinlogColumn&)) {
  Columns selected;
  for (BinlogColumn& column : *columns) {
    if (is_one(column)) selected.push_back(&column);
  }
  return selected;
}

// Sets the collations of `columns` from one of two encodings. `common` holds a default collation,
// followed by the index and collation of each column that differs from it. `each` holds one
// collation per column.
void ReadCollations(std::string_view common, std::string_view each, const Columns& columns) {
  ByteReader reader(common);
  if (!common.empty()) {
    const auto collation = static_cast<uint32_t>(ReadPacked(&reader));
    for (BinlogColumn* const column : columns) column->collation = collation;
  }
  while (reader.remaining() > 0) {
    const uint64_t column = ReadPacked(&reader);
    const auto collation = static_cast<uint32_t>(ReadPacked(&reader));
    if (column < columns.size()) columns[column]->collation = collation;
  }
  reader = ByteReader(each);
  for (std::size_t i = 0; i < columns.size() && reader.remaining() > 0; ++i) {
    columns[i]->collation = static_cast<uint32_t>(ReadPacked(&reader));
  }
}

absl::Status ReadNames(std::string_view field, const Columns& columns, Charsets* charsets) {
  ByteReader reader(field);
  for (BinlogColumn* const column : columns) {
    for (uint64_t left = ReadPacked(&reader); left > 0 && reader.ok(); --left) {
      EVENTLOG_ASSIGN_OR_RETURN(std::string name,
                                charsets->ToUtf8(column->collation, ReadPackedBytes(&reader)));
      column->names.push_back(std::move(name));
    }
  }
  return absl::OkStatus();
}

// Returns the column indexes of the primary key. If `has_prefixes` is set, each index in `field` is
// followed by the length of its key prefix.
std::vector<std::size_t> ReadKey(std::string_view field, bool has_prefixes, std::size_t columns) {
  std::vector<std::size_t> key;
  for (ByteReader reader(field); reader.remaining() > 0;) {
    const uint64_t column = ReadPacked(&reader);
    if (has_prefixes) ReadPacked(&reader);
    if (column < columns) key.push_back(column);
  }
  return key;
}

// Whether this BINARY column may really be a UUID, INET4 or INET6.
bool IsAmbiguous(const BinlogColumn& column) {
  return column.type == MYSQL_TYPE_STRING && column.collation == kBinaryCollation &&
         (column.length == 4 || column.length == 16);
}

// Whether `column` may be the ROW END column of a system-versioned table. That column is a
// TIMESTAMP, and is always part of the primary key if the table has one.
bool MayBeRowEnd(const BinlogTable& table, std::size_t column) {
  const auto& key = table.table.key;
  return table.columns[column].type == MYSQL_TYPE_TIMESTAMP2 &&
         (key.empty() || std::find(key.begin(), key.end(), column) != key.end());
}

// Copies the column types from `types` into `table`. Returns false if `types` lacks a BINARY column
// that may really be a UUID, INET4 or INET6.
bool AddTypes(const ColumnTypes& types, BinlogTable* table) {
  table->untyped.clear();
  table->row_end.reset();
  for (std::size_t i = 0; i < table->columns.size(); ++i) {
    const std::string& name = table->table.columns[i];
    const auto type = types.find(name);
    if (type == types.end()) {
      if (IsAmbiguous(table->columns[i])) table->untyped.push_back(name);
    } else if (MayBeRowEnd(*table, i)) {
      table->row_end = i;
    } else {
      table->columns[i].data_type = type->second;
    }
  }
  return table->untyped.empty();
}

// For a system-versioned table, removes the hidden ROW START and ROW END columns from the list of
// column names, and removes the ROW END column from the primary key.
void HideHistory(const ColumnTypes& types, BinlogTable* table) {
  const std::size_t row_end = *table->row_end;
  auto& names = table->table.columns;
  const bool is_hidden = types.at(names[row_end]) == kHiddenRowEnd && row_end > 0 &&
                         row_end + 1 == names.size() &&
                         table->columns[row_end - 1].type == MYSQL_TYPE_TIMESTAMP2;
  if (is_hidden) names.resize(row_end - 1);  // the preceding column is the row start
  std::erase(table->table.key, row_end);
}

absl::Status FindTypes(const Description& description, TableTypes* types, MYSQL* session,
                       BinlogTable* table) {
  bool is_unambiguous = true;
  for (std::size_t i = 0; i < table->columns.size(); ++i) {
    is_unambiguous = is_unambiguous && !IsAmbiguous(table->columns[i]) && !MayBeRowEnd(*table, i);
  }
  if (is_unambiguous || !IsMariaDb(session)) return absl::OkStatus();
  ColumnTypes known = types->Of(table->table.name);
  const bool is_unchanged = types->is_current || (!known.empty() && !known.contains(kAltered));
  if (!AddTypes(known, table) || !is_unchanged) {
    EVENTLOG_RETURN_IF_ERROR(types->RefreshOne(description.database, description.name, session));
    known = types->Of(table->table.name);
    AddTypes(known, table);
  }
  if (table->row_end.has_value()) HideHistory(known, table);
  return absl::OkStatus();
}

}  // namespace

std::string NameOfTable(std::string_view description) {
  const Description split = Split(description);
  return split.ok ? fmt::format("{}.{}", split.database, split.name) : "";
}

absl::StatusOr<BinlogTable> ReadTable(std::string_view bytes, TableTypes* types, MYSQL* session,
                                      Charsets* charsets) {
  Description description = Split(bytes);
  auto& fields = description.fields;
  BinlogTable table = {.table = {.name = NameOfTable(bytes)}};
  ByteReader parameters(description.parameters);
  for (const char type : description.types) {
    ReadParameters(static_cast<unsigned char>(type), &parameters, &table.columns.emplace_back());
  }
  ByteReader names(fields[COLUMN_NAME]);
  while (names.remaining() > 0) table.table.columns.emplace_back(ReadPackedBytes(&names));
  if (!description.ok || !parameters.ok() || !names.ok()) {
    return absl::DataLossError("the binlog contains a truncated table map event");
  }
  if (table.table.columns.size() != table.columns.size()) {
    return absl::FailedPreconditionError(
        fmt::format("the binlog contains changes of {} without column names, written while "
                    "binlog_row_metadata was not FULL",
                    table.table.name));
  }
  const Columns numbers = Select(&table.columns, IsNumber);
  const std::string_view signs = fields[SIGNEDNESS];
  for (std::size_t i = 0; i < numbers.size() && i / 8 < signs.size(); ++i) {
    numbers[i]->is_unsigned = (signs[i / 8] & 0x80 >> i % 8) != 0;
  }
  ReadCollations(fields[DEFAULT_CHARSET], fields[COLUMN_CHARSET],
                 Select(&table.columns, IsMariaDb(session) ? IsMariaDbText : IsMysqlText));
  ReadCollations(fields[ENUM_AND_SET_DEFAULT_CHARSET], fields[ENUM_AND_SET_COLUMN_CHARSET],
                 Select(&table.columns, HasNames));
  EVENTLOG_RETURN_IF_ERROR(
      ReadNames(fields[ENUM_STR_VALUE], Select(&table.columns, IsEnum), charsets));
  EVENTLOG_RETURN_IF_ERROR(
      ReadNames(fields[SET_STR_VALUE], Select(&table.columns, IsSet), charsets));
  const bool has_prefixes = !fields[PRIMARY_KEY_WITH_PREFIX].empty();
  table.table.key = ReadKey(fields[has_prefixes ? PRIMARY_KEY_WITH_PREFIX : SIMPLE_PRIMARY_KEY],
                            has_prefixes, table.columns.size());
  EVENTLOG_RETURN_IF_ERROR(FindTypes(description, types, session, &table));
  return table;
}

}  // namespace eventlog::inline v1::mysql
