// Column metadata that MariaDB's binlog lacks. The server can report it only while the table
// exists, but the source may read the table's changes after it was dropped. The metadata is
// therefore stored with the source position.
#pragma once

#include <mysql.h>

#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {

// Maps column names to "uuid", "inet4", "inet6" or "binary", which all appear as BINARY in the
// binlog. For a system-versioned table, it also maps the ROW END column to kRowEnd or
// kHiddenRowEnd.
using ColumnTypes = std::map<std::string, std::string>;
inline constexpr std::string_view kRowEnd = "row end";  // when the row stopped being current
// A ROW END column that is hidden from users.
inline constexpr std::string_view kHiddenRowEnd = "hidden row end";
// A special key in ColumnTypes. It is present if a DDL statement has mentioned the table since its
// column types were read, so the types may be stale.
inline constexpr char kAltered[] = "";

struct TableTypes {
  std::map<std::string, ColumnTypes> tables = {};  // by "shop.orders"; omits tables without entries
  bool is_current = false;  // `tables` is complete, and no DDL statement has run since

  ColumnTypes Of(const std::string& table) const;
  // Marks the types as possibly stale. Called when the source reads a DDL statement, such as ALTER
  // TABLE, from the binlog.
  void OnDdlStatement(std::string_view statement);
  // Queries the types of all tables that `wanted` includes.
  absl::Status Refresh(const internal::Subscription& wanted, MYSQL* session);
  // Queries the types of one table. Keeps the known types if the table no longer exists.
  absl::Status RefreshOne(std::string_view database, std::string_view table, MYSQL* session);
};

}  // namespace eventlog::inline v1::mysql
