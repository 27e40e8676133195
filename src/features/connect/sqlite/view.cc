#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "connect/claim.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_view.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace sqlite {
namespace {

constexpr char kCheckpointsTable[] = "eventlog_checkpoints";

// A claim with this name, and no owner, records StoredView::is_new for the other views.
constexpr const char* kNewDatabaseMark = kCheckpointsTable;

// The truncation of the WAL blocks writers while it waits for readers.
constexpr int kMaxPurgeWaitMs = 100;

constexpr char kApplicationTables[] = R"(
SELECT name FROM sqlite_master
WHERE type = 'table' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB 'eventlog_*')";

class View final : public ViewDatabase {
 public:
  explicit View(sqlite3* connection) : connection_(connection), schema_(connection) {}

  absl::StatusOr<int64_t> Begin(std::string_view name) override {
    if (connection_ == nullptr) return absl::InvalidArgumentError("SqliteView needs a connection");
    EVENTLOG_RETURN_IF_ERROR(Execute(connection_, "BEGIN IMMEDIATE"));
    has_savepoint_ = false;
    absl::StatusOr<int64_t> checkpoint = Load(name);
    if (!checkpoint.ok()) Rollback();
    return checkpoint;
  }

  absl::Status Commit(std::string_view name, int64_t checkpoint) override {
    EVENTLOG_RETURN_IF_ERROR(CheckInTransaction());
    EVENTLOG_ASSIGN_OR_RETURN(
        Statement store,
        Statement::Prepare(connection_, "REPLACE INTO eventlog_checkpoints VALUES(?, ?)"));
    store.BindText(0, name);
    store.Bind(1, checkpoint);
    EVENTLOG_RETURN_IF_ERROR(store.Step().status());
    AllowCommits(true);
    return Execute(connection_, "COMMIT");
  }

  void Rollback() override {
    AllowCommits(true);
    Execute(connection_, "ROLLBACK").IgnoreError();
  }

  absl::StatusOr<std::optional<StoredView>> LoadClaim(std::string_view name) override {
    EVENTLOG_RETURN_IF_ERROR(schema_.Run(internal::ClaimsSchema(internal::kClaimsTable), {}));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<ViewClaim> claim, Select(name));
    StoredView stored = {claim.value_or(ViewClaim()), has_checkpoint_, lacks_table_};
    if (has_checkpoint_) return stored;
    if (lacks_table_) {  // from now on, only the lack of a claim shows the other views their loss
      EVENTLOG_RETURN_IF_ERROR(
          Execute(connection_, "DELETE FROM eventlog_owners WHERE kind = 'view'"));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_rows, HasApplicationRows());
    if (!has_rows) EVENTLOG_RETURN_IF_ERROR(StoreClaim(kNewDatabaseMark, {}));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<ViewClaim> mark, Select(kNewDatabaseMark));
    stored.is_new = mark.has_value();
    return stored;
  }

  absl::Status StoreClaim(std::string_view name, const ViewClaim& claim) override {
    return schema_
        .Run("REPLACE INTO eventlog_owners(kind, name, owner, detail) VALUES ('view', $1, $2, $3)",
             {std::string(name), claim.owner, claim.detail})
        .status();
  }

  absl::Status SetSavepoint() override {
    EVENTLOG_RETURN_IF_ERROR(CheckInTransaction());
    return Execute(connection_, std::exchange(has_savepoint_, true)
                                    ? "RELEASE eventlog_event; SAVEPOINT eventlog_event"
                                    : "SAVEPOINT eventlog_event");
  }

  absl::Status RollbackToSavepoint() override {
    return Execute(connection_, "ROLLBACK TO eventlog_event");
  }

  absl::Status Purge() override {
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_wal, HasWal());
    if (!has_wal) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const int usual_ms, BusyTimeoutMs());  // 0 with a custom handler
    if (usual_ms > kMaxPurgeWaitMs) sqlite3_busy_timeout(connection_, kMaxPurgeWaitMs);
    const int result = sqlite3_wal_checkpoint_v2(connection_, nullptr, SQLITE_CHECKPOINT_TRUNCATE,
                                                 nullptr, nullptr);
    absl::Status status = result == SQLITE_OK ? absl::OkStatus() : ErrorOf(connection_);
    if (usual_ms > kMaxPurgeWaitMs) sqlite3_busy_timeout(connection_, usual_ms);
    if (result != SQLITE_BUSY) return status;
    return absl::UnavailableError(
        "cannot remove the erased rows from the WAL until another connection ends its transaction");
  }

  absl::Status Drop(std::string_view name) override {
    EVENTLOG_RETURN_IF_ERROR(Begin(name));
    absl::Status status = Delete(std::string(name));
    if (!status.ok()) Rollback();
    return status;
  }

 private:
  absl::StatusOr<int64_t> Load(std::string_view name) {
    AllowCommits(false);
    EVENTLOG_RETURN_IF_ERROR(ZeroDeletedRows());
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_table, schema_.HasTable(kCheckpointsTable));
    lacks_table_ = !has_table;
    if (lacks_table_) {
      EVENTLOG_RETURN_IF_ERROR(Execute(connection_,
                                       "CREATE TABLE eventlog_checkpoints("
                                       "name TEXT PRIMARY KEY, position BIGINT NOT NULL)"));
    }
    EVENTLOG_ASSIGN_OR_RETURN(
        Statement select,
        Statement::Prepare(connection_,
                           "SELECT position FROM eventlog_checkpoints WHERE name = ?"));
    select.BindText(0, name);
    EVENTLOG_ASSIGN_OR_RETURN(has_checkpoint_, select.Step());
    return has_checkpoint_ ? select.Integer(0) : -1;
  }

  absl::Status ZeroDeletedRows() {
    if (zeroes_deleted_rows_) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(Execute(connection_, "PRAGMA secure_delete = ON"));
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_wal, HasWal());
    // A rollback journal may otherwise keep old pages.
    if (!has_wal) EVENTLOG_RETURN_IF_ERROR(Execute(connection_, "PRAGMA journal_size_limit = 0"));
    zeroes_deleted_rows_ = true;
    return absl::OkStatus();
  }

  absl::StatusOr<bool> HasWal() {
    EVENTLOG_ASSIGN_OR_RETURN(const auto rows, schema_.Run("PRAGMA journal_mode", {}));
    return !rows.empty() && rows[0][0] == "wal";
  }

  absl::StatusOr<int> BusyTimeoutMs() {
    EVENTLOG_ASSIGN_OR_RETURN(Statement pragma,
                              Statement::Prepare(connection_, "PRAGMA busy_timeout"));
    EVENTLOG_RETURN_IF_ERROR(pragma.Step());
    return static_cast<int>(pragma.Integer(0));
  }

  absl::StatusOr<std::optional<ViewClaim>> Select(std::string_view name) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const auto rows,
        schema_.Run("SELECT owner, detail FROM eventlog_owners WHERE kind = 'view' AND name = $1",
                    {std::string(name)}));
    if (rows.empty()) return std::nullopt;
    return ViewClaim{rows[0][0], rows[0][1]};
  }

  absl::StatusOr<bool> HasApplicationRows() {
    EVENTLOG_ASSIGN_OR_RETURN(const auto tables, schema_.Run(kApplicationTables, {}));
    for (const std::vector<std::string>& table : tables) {
      const std::string quoted = absl::StrReplaceAll(table[0], {{"\"", "\"\""}});
      auto select =
          Statement::Prepare(connection_, fmt::format("SELECT 1 FROM \"{}\" LIMIT 1", quoted));
      if (!select.ok()) return true;  // a virtual table whose module is not loaded
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_row, select->Step());
      if (has_row) return true;
    }
    return false;
  }

  absl::Status Delete(const std::string& name) {
    EVENTLOG_RETURN_IF_ERROR(LoadClaim(name));
    EVENTLOG_RETURN_IF_ERROR(
        schema_.Run("DELETE FROM eventlog_checkpoints WHERE name = $1", {name}));
    EVENTLOG_RETURN_IF_ERROR(
        schema_.Run("DELETE FROM eventlog_owners WHERE kind = 'view' AND name = $1", {name}));
    AllowCommits(true);
    return Execute(connection_, "COMMIT");
  }

  // A handler's COMMIT would store its changes without the checkpoint. The hook makes it a
  // rollback.
  void AllowCommits(bool allows) {
    const auto deny = [](void* /*argument*/) { return 1; };
    sqlite3_commit_hook(connection_, allows ? nullptr : +deny, nullptr);
  }

  absl::Status CheckInTransaction() const {
    if (sqlite3_get_autocommit(connection_) == 0) return absl::OkStatus();
    return absl::AbortedError(
        "the view's transaction has ended early; a handler must return "
        "the errors of its statements, and must not commit");
  }

  sqlite3* const connection_;
  Schema schema_;
  bool zeroes_deleted_rows_ = false;
  // About the open transaction.
  bool lacks_table_ = false;
  bool has_checkpoint_ = false;
  bool has_savepoint_ = false;
};

}  // namespace
}  // namespace sqlite

std::shared_ptr<ViewDatabase> SqliteView(sqlite3* connection) {
  return std::make_shared<sqlite::View>(connection);
}

}  // namespace eventlog::inline v1
