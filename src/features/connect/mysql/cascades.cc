#include "connect/mysql/cascades.h"

#include <mysqld_error.h>

#include "absl/strings/str_join.h"
#include "connect/mysql/session.h"
#include "connect/mysql/statement.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {

absl::StatusOr<bool> LogsCascades(MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session, "SHOW GLOBAL VARIABLES LIKE 'innodb_native_foreign_keys'"));
  return !rows.empty() && rows[0][1] == "OFF";
}

// information_schema shows the actions only to a user with more privileges than SELECT.
absl::StatusOr<std::vector<std::string>> FindCascades(MYSQL* session,
                                                      const internal::Subscription& tables) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows children,
      Query(session,
            "SELECT DISTINCT TABLE_SCHEMA, TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE "
            "WHERE REFERENCED_TABLE_NAME IS NOT NULL ORDER BY 1, 2"));
  std::vector<std::string> found;
  for (const auto& child : children) {
    const std::string database = child[0].value_or("");
    const std::string table = child[1].value_or("");
    const std::string name = fmt::format("{}.{}", database, table);
    if (IsSystemTable(name) || !tables.Includes(name)) continue;
    const absl::StatusOr<TextRows> definition = Query(
        session, fmt::format("SHOW CREATE TABLE {}.{}", QuotedName(database), QuotedName(table)));
    if (mysql_errno(session) == ER_NO_SUCH_TABLE) continue;
    EVENTLOG_RETURN_IF_ERROR(definition.status());
    if (!ReadStatement((*definition)[0][1].value_or(""), database).cascading.empty()) {
      found.push_back(name);
    }
  }
  return found;
}

std::string CascadeMessage(const std::vector<std::string>& tables) {
  return fmt::format(
      "foreign key actions (CASCADE, SET NULL) change rows of {}, and the binlog does not contain "
      "those changes; use RESTRICT and explicit statements, or set allow_cascades = true to accept "
      "that",
      absl::StrJoin(tables, ", "));
}

}  // namespace eventlog::inline v1::mysql
