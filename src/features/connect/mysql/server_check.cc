#include "connect/mysql/server_check.h"

#include <set>

#include "absl/strings/str_split.h"
#include "connect/mysql/session.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {
namespace {

absl::Status CheckFormat(MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows rows,
                            Query(session,
                                  "SELECT @@global.log_bin, @@global.binlog_format, "
                                  "@@global.binlog_row_image, @@global.binlog_row_metadata"));
  const auto& has = rows[0];
  const bool has_whole_rows = has[2].value_or("").starts_with("FULL");
  if (has[0] == "1" && has[1] == "ROW" && has_whole_rows && has[3] == "FULL") {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(fmt::format(
      "the server needs log_bin, binlog_format=ROW, binlog_row_image=FULL and "
      "binlog_row_metadata=FULL; it has log_bin={}, binlog_format={}, binlog_row_image={} and "
      "binlog_row_metadata={}",
      has[0].value_or(""), has[1].value_or(""), has[2].value_or(""), has[3].value_or("")));
}

absl::StatusOr<TextRows> BinlogStatus(MYSQL* session) {
  return Query(session, IsMariaDb(session) ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
}

absl::StatusOr<BinlogEnd> FindMysqlEnd(MYSQL* session, const BinlogState* like) {
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows settings,
                            Query(session,
                                  "SELECT @@global.gtid_mode, @@global.gtid_executed, "
                                  "@@global.server_uuid, @@global.log_replica_updates"));
  const auto& has = settings[0];
  std::string text = "gtids:" + has[1].value_or("");
  if (like == nullptr ? has[0] != "ON" : like->As<BinlogState::InFile>() != nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(const TextRows status, BinlogStatus(session));
    if (status.empty()) return absl::FailedPreconditionError("the server needs log_bin");
    text = fmt::format("file:{}:{}:{}", has[2].value_or(""), status[0][0].value_or(""),
                       status[0][1].value_or(""));
  }
  EVENTLOG_ASSIGN_OR_RETURN(BinlogState state, BinlogState::FromText(text));
  if (has[3] == "1") return BinlogEnd{std::move(state)};
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows primaries, Query(session, "SHOW REPLICA STATUS"));
  return BinlogEnd{std::move(state), primaries.empty() ? "" : "replica"};
}

absl::Status CheckMysql(MYSQL* session) {
  constexpr unsigned long kFirstVersion = 80400;
  if (mysql_get_server_version(session) < kFirstVersion) {
    return absl::FailedPreconditionError(
        fmt::format("the server must be MariaDB, or MySQL 8.4 or later; it is {}",
                    mysql_get_server_info(session)));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows rows,
                            Query(session, "SELECT @@global.binlog_row_value_options"));
  if (rows[0][0] != "") {
    return absl::FailedPreconditionError("the server needs binlog_row_value_options=''; it has " +
                                         rows[0][0].value_or(""));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd end, FindMysqlEnd(session, nullptr));
  return end.unlogged_state.empty() ? absl::OkStatus() : UnloggedReplicaError(session);
}

absl::Status CheckMariaDb(MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session,
            "SELECT @@global.log_slave_updates, (SELECT VARIABLE_VALUE FROM "
            "information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'SLAVES_RUNNING'), "
            "(SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_VARIABLES "
            "WHERE VARIABLE_NAME = 'WSREP_ON')"));
  const auto& has = rows[0];
  const bool gets_changes = has[1].value_or("0") != "0" || has[2] == "ON";
  if (has[0] == "1" || !gets_changes) return absl::OkStatus();
  return UnloggedReplicaError(session);
}

// Returns the captured databases, including those that a pattern such as "shop.*" names but that
// have no table yet.
absl::StatusOr<std::set<std::string>> FindDatabases(const std::vector<std::string>& tables,
                                                    MYSQL* session) {
  std::set<std::string> databases;
  for (const std::string& table : tables) {
    const std::string database = table.substr(0, table.find('.'));
    if (database.find('*') == std::string::npos) databases.insert(database);
  }
  const internal::Subscription wanted(tables);
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES"));
  for (const auto& row : rows) {
    const std::string table = row[0].value_or("") + "." + row[1].value_or("");
    if (!IsSystemTable(table) && wanted.Includes(table)) databases.insert(row[0].value_or(""));
  }
  return databases;
}

absl::Status CheckFilters(const std::vector<std::string>& tables, MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows rows, BinlogStatus(session));
  if (rows.empty()) return absl::OkStatus();
  const auto list = [&](std::size_t column) -> std::set<std::string> {
    return absl::StrSplit(rows[0][column].value_or(""), ',', absl::SkipEmpty());
  };
  const std::set<std::string> only = list(2);
  const std::set<std::string> ignored = list(3);
  if (only.empty() && ignored.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto databases, FindDatabases(tables, session));
  for (const std::string& database : databases) {
    if (only.empty() ? !ignored.contains(database) : only.contains(database)) continue;
    return absl::FailedPreconditionError(
        fmt::format("the server setting {} keeps the changes of database {} out of the binlog",
                    only.empty() ? "binlog_ignore_db" : "binlog_do_db", database));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckServer(const std::vector<std::string>& tables, MYSQL* session) {
  EVENTLOG_RETURN_IF_ERROR(CheckFormat(session));
  EVENTLOG_RETURN_IF_ERROR(IsMariaDb(session) ? CheckMariaDb(session) : CheckMysql(session));
  return CheckFilters(tables, session);
}

absl::Status UnloggedReplicaError(MYSQL* session) {
  return absl::FailedPreconditionError(
      fmt::format("the server is a replica or a cluster node that does not write replicated "
                  "changes to its binlog: it needs log_{}_updates=ON",
                  IsMariaDb(session) ? "slave" : "replica"));
}

absl::StatusOr<BinlogEnd> FindEnd(MYSQL* session, const BinlogState* like) {
  if (!IsMariaDb(session)) return FindMysqlEnd(session, like);
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows rows,
                            Query(session,
                                  "SELECT @@global.gtid_binlog_pos, "
                                  "IF(@@global.log_slave_updates, '', @@global.gtid_slave_pos)"));
  EVENTLOG_ASSIGN_OR_RETURN(BinlogState state, BinlogState::FromText(rows[0][0].value_or("")));
  return BinlogEnd{std::move(state), rows[0][1].value_or("")};
}

}  // namespace eventlog::inline v1::mysql
