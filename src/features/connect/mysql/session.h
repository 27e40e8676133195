// Connections to MySQL and MariaDB, using libmariadb.
#pragma once

#include <mysql.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/mysql_source.h"

namespace eventlog::inline v1::mysql {

struct CloseSession {
  void operator()(MYSQL* session) const { mysql_close(session); }
};
using Session = std::unique_ptr<MYSQL, CloseSession>;

// Opens a session that uses UTF-8 and the UTC time zone. Errors come from ErrorOf or from reading
// the password file.
absl::StatusOr<Session> Connect(const MysqlSourceOptions& options);

inline bool IsMariaDb(MYSQL* session) { return mariadb_connection(session) != 0; }

// Returns the last error of a session, with one of these codes:
// - PermissionDenied: the user name or password is wrong, or a privilege is missing.
// - Unavailable: the connection is lost or cannot be made.
// - Internal: any other error.
absl::Status ErrorOf(MYSQL* session);

absl::Status Execute(MYSQL* session, const std::string& statement);

// The rows of a result, with values as text.
using TextRows = std::vector<std::vector<std::optional<std::string>>>;
absl::StatusOr<TextRows> Query(MYSQL* session, const std::string& statement);

// Whether `name` ("database.table") is a system table. Wildcards in the option `tables`
// never match system tables.
bool IsSystemTable(std::string_view name);

// Quote an identifier or a UTF-8 string for use in a statement. Strings are written in hex.
std::string QuotedName(std::string_view name);
std::string QuotedText(std::string_view text);

}  // namespace eventlog::inline v1::mysql
