#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_view.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace sqlite {
namespace {

class View final : public ViewDatabase {
 public:
  explicit View(sqlite3* connection) : connection_(connection) {}

  absl::StatusOr<int64_t> Begin(std::string_view name) override {
    if (connection_ == nullptr) return absl::InvalidArgumentError("SqliteView needs a connection");
    EVENTLOG_RETURN_IF_ERROR(Execute(connection_, "BEGIN IMMEDIATE"));
    absl::StatusOr<int64_t> checkpoint = Load(name);
    if (!checkpoint.ok()) Rollback();
    return checkpoint;
  }

  absl::Status Commit(std::string_view name, int64_t checkpoint) override {
    if (sqlite3_get_autocommit(connection_) != 0) {
      return absl::AbortedError(
          "the view's transaction has ended early; a handler must return "
          "the errors of its statements, and must not commit");
    }
    EVENTLOG_ASSIGN_OR_RETURN(
        Statement store,
        Statement::Prepare(connection_, "REPLACE INTO eventlog_checkpoints VALUES(?, ?)"));
    store.BindText(0, name);
    store.Bind(1, checkpoint);
    EVENTLOG_RETURN_IF_ERROR(store.Step().status());
    return Execute(connection_, "COMMIT");
  }

  void Rollback() override { Execute(connection_, "ROLLBACK").IgnoreError(); }

 private:
  absl::StatusOr<int64_t> Load(std::string_view name) {
    EVENTLOG_RETURN_IF_ERROR(Execute(connection_,
                                     "CREATE TABLE IF NOT EXISTS eventlog_checkpoints("
                                     "name TEXT PRIMARY KEY, position BIGINT NOT NULL)"));
    EVENTLOG_ASSIGN_OR_RETURN(
        Statement select,
        Statement::Prepare(connection_,
                           "SELECT position FROM eventlog_checkpoints WHERE name = ?"));
    select.BindText(0, name);
    EVENTLOG_ASSIGN_OR_RETURN(const bool exists, select.Step());
    return exists ? select.Integer(0) : -1;
  }

  sqlite3* const connection_;
};

}  // namespace
}  // namespace sqlite

std::shared_ptr<ViewDatabase> SqliteView(sqlite3* connection) {
  return std::make_shared<sqlite::View>(connection);
}

}  // namespace eventlog::inline v1
