#include "connect/sqlite/statement.h"

#include "absl/strings/str_replace.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::sqlite {

absl::StatusOr<Database> OpenDatabase(const std::string& path, int flags, absl::Duration busy) {
  sqlite3* opened = nullptr;
  const int result = sqlite3_open_v2(path.c_str(), &opened, flags, nullptr);
  Database database(opened);
  if (result == SQLITE_CANTOPEN) return absl::NotFoundError("cannot open the database " + path);
  if (result != SQLITE_OK) return ErrorOf(database.get());
  sqlite3_busy_timeout(opened, static_cast<int>(absl::ToInt64Milliseconds(busy)));
  sqlite3_db_config(opened, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  return database;
}

absl::Status ErrorOf(sqlite3* database) {
  const std::string message = std::string("SQLite: ") + sqlite3_errmsg(database);
  switch (sqlite3_errcode(database) & 0xff) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return absl::UnavailableError(message);
    case SQLITE_FULL:
      return absl::ResourceExhaustedError(message);
    case SQLITE_CONSTRAINT:
      return absl::InvalidArgumentError(message);
    default:
      return absl::InternalError(message);
  }
}

absl::Status Execute(sqlite3* database, const char* sql) {
  const int result = sqlite3_exec(database, sql, nullptr, nullptr, nullptr);
  return result == SQLITE_OK ? absl::OkStatus() : ErrorOf(database);
}

absl::StatusOr<Statement> Statement::Prepare(sqlite3* database, std::string_view sql) {
  sqlite3_stmt* prepared = nullptr;
  const int result =
      sqlite3_prepare_v2(database, sql.data(), static_cast<int>(sql.size()), &prepared, nullptr);
  if (result != SQLITE_OK) return ErrorOf(database);
  Statement statement;
  statement.statement_.reset(prepared);
  return statement;
}

void Statement::Bind(int parameter, int64_t value) {
  sqlite3_bind_int64(statement_.get(), parameter + 1, value);
}

void Statement::BindText(int parameter, std::string_view text) {
  sqlite3_bind_text64(statement_.get(), parameter + 1, text.data(), text.size(), SQLITE_STATIC,
                      SQLITE_UTF8);
}

void Statement::BindBlob(int parameter, const BytesView& bytes) {
  if (bytes.is_null()) return;  // an unbound parameter is NULL
  sqlite3_bind_blob64(statement_.get(), parameter + 1, bytes.view().data(), bytes.view().size(),
                      SQLITE_STATIC);
}

absl::StatusOr<bool> Statement::Step() {
  const int result = sqlite3_step(statement_.get());
  if (result == SQLITE_ROW) return true;
  if (result == SQLITE_DONE) return false;
  return ErrorOf(sqlite3_db_handle(statement_.get()));
}

bool Statement::IsNull(int column) const {
  return sqlite3_column_type(statement_.get(), column) == SQLITE_NULL;
}

bool Statement::IsBlob(int column) const {
  return sqlite3_column_type(statement_.get(), column) == SQLITE_BLOB;
}

int64_t Statement::Integer(int column) const {
  return sqlite3_column_int64(statement_.get(), column);
}

std::string_view Statement::Bytes(int column) const {
  // Convert text to UTF-8, because the database may store it as UTF-16.
  const void* const bytes = IsBlob(column) ? sqlite3_column_blob(statement_.get(), column)
                                           : sqlite3_column_text(statement_.get(), column);
  const int size = sqlite3_column_bytes(statement_.get(), column);
  return bytes == nullptr
             ? std::string_view()
             : std::string_view(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
}

absl::StatusOr<Schema::Rows> Schema::Run(const std::string& statement,
                                         const std::vector<std::string>& parameters) {
  // SQLite would number "$2" by its first appearance.
  EVENTLOG_ASSIGN_OR_RETURN(
      Statement prepared,
      Statement::Prepare(database_, absl::StrReplaceAll(statement, {{"$", "?"}})));
  int number = 0;
  for (const std::string& parameter : parameters) prepared.BindText(number++, parameter);
  for (Rows rows;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_row, prepared.Step());
    if (!has_row) return rows;
    std::vector<std::string>& row = rows.emplace_back();
    for (int i = 0; i < prepared.columns(); ++i) row.emplace_back(prepared.Bytes(i));
  }
}

absl::StatusOr<bool> Schema::HasTable(std::string_view table) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const Rows rows, Run("SELECT name FROM sqlite_master WHERE name = $1", {std::string(table)}));
  return !rows.empty();
}

}  // namespace eventlog::inline v1::sqlite
