#include "connect/mysql/table_types.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/text.h"
#include "connect/mysql/session.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

// Queries the column types of each table that matches the SQL `condition`. A table without special
// columns gets an empty entry.
absl::StatusOr<std::map<std::string, ColumnTypes>> QueryTypes(const std::string& condition,
                                                              MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session, fmt::format("SELECT TABLE_SCHEMA, TABLE_NAME, 'row_end', "
                                 "IF(TABLE_TYPE = 'SYSTEM VERSIONED', '{}', NULL) "
                                 "FROM information_schema.TABLES WHERE {} "
                                 "UNION ALL SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, "
                                 "IF(GENERATION_EXPRESSION = 'ROW END', '{}', DATA_TYPE) "
                                 "FROM information_schema.COLUMNS WHERE {} "
                                 "AND (GENERATION_EXPRESSION = 'ROW END' OR COLUMN_TYPE IN "
                                 "('uuid', 'inet4', 'inet6', 'binary(4)', 'binary(16)'))",
                                 kHiddenRowEnd, condition, kRowEnd, condition)));
  std::map<std::string, ColumnTypes> tables;
  for (const auto& row : rows) {
    ColumnTypes& types = tables[row[0].value_or("") + "." + row[1].value_or("")];
    const std::string column = row[2].value_or("");
    if (row[3] == kHiddenRowEnd) {
      types.emplace(column, kHiddenRowEnd);  // does not replace a visible ROW END column
    } else if (row[3].has_value()) {
      types[column] = *row[3];
    }
  }
  return tables;
}

}  // namespace

ColumnTypes TableTypes::Of(const std::string& table) const {
  const auto known = tables.find(table);
  return known == tables.end() ? ColumnTypes() : known->second;
}

void TableTypes::OnDdlStatement(std::string_view statement) {
  is_current = false;
  const std::string text = absl::AsciiStrToLower(internal::ToAbsl(statement));
  for (auto& [name, types] : tables) {
    const std::string table = absl::AsciiStrToLower(name.substr(name.find('.') + 1));
    if (absl::StrContains(text, table)) types.emplace(kAltered, "");
  }
}

absl::Status TableTypes::Refresh(const internal::Subscription& wanted, MYSQL* session) {
  if (!IsMariaDb(session)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(tables, QueryTypes("TRUE", session));
  std::erase_if(tables, [&](const auto& table) {
    return table.second.empty() || IsSystemTable(table.first) || !wanted.Includes(table.first);
  });
  return absl::OkStatus();
}

absl::Status TableTypes::RefreshOne(std::string_view database, std::string_view table,
                                    MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(auto found,
                            QueryTypes(fmt::format("TABLE_SCHEMA = {} AND TABLE_NAME = {}",
                                                   QuotedText(database), QuotedText(table)),
                                       session));
  for (auto& [name, types] : found) {
    if (types.empty()) {
      tables.erase(name);
    } else {
      tables[name] = std::move(types);
    }
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::mysql
