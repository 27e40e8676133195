#include <optional>
#include <utility>

#include "base/validation_errors.h"
#include "connect/offsets_table.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace sqlite {
namespace {

int DenyTransactions(void*, int action, const char*, const char*, const char*, const char*) {
  return action == SQLITE_TRANSACTION ? SQLITE_DENY : SQLITE_OK;
}

class Inbox final : public SinkTask {
 public:
  explicit Inbox(SqliteInboxOptions options)
      : options_(std::move(options)),
        offsets_(internal::OffsetsTable::Dialect::kSqlite, options_.name) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    errors.Require(!options_.database.empty(), "the option 'database' must not be empty");
    errors.Require(!options_.name.empty(), "name must not be empty");
    errors.Require(options_.apply != nullptr, "the option 'apply' must be set");
    return errors.Check("SqliteInboxOptions");
  }

  std::string_view Kind() const override { return "inbox"; }
  void Initialize(const TaskContext& context) override { offsets_.Initialize(context); }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(
        database_, OpenDatabase(options_.database, SQLITE_OPEN_READWRITE, kWaitForWriters));
    // The log may delete a record as soon as Put has returned.
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "PRAGMA synchronous = FULL"));
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "BEGIN IMMEDIATE"));
    Schema schema(database_.get());
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<TopicPartitionOffset> offsets, offsets_.Open(schema));
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "COMMIT"));
    return offsets;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    failed_.reset();
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "BEGIN IMMEDIATE"));
    absl::Status stored = ApplyAndCommit(records, next);
    // SQLite has already rolled back after some errors.
    if (!stored.ok()) Execute(database_.get(), "ROLLBACK").IgnoreError();
    return stored;
  }

  PutFailure DescribeFailure() const override {
    return {.is_isolable = failed_.has_value(), .failed = failed_};
  }

  void Stop() override { database_.reset(); }

 private:
  absl::Status ApplyAndCommit(absl::Span<const Record> records,
                              absl::Span<const TopicPartitionOffset> next) {
    Schema schema(database_.get());
    EVENTLOG_RETURN_IF_ERROR(offsets_.Move(schema, next));
    sqlite3_set_authorizer(database_.get(), DenyTransactions, nullptr);
    const absl::Status applied = Apply(records);
    sqlite3_set_authorizer(database_.get(), nullptr, nullptr);
    EVENTLOG_RETURN_IF_ERROR(applied);
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "COMMIT"));
    offsets_.NoteStored(next);
    return absl::OkStatus();
  }

  absl::Status Apply(absl::Span<const Record> records) {
    for (failed_ = 0; *failed_ < records.size(); ++*failed_) {
      EVENTLOG_RETURN_IF_ERROR(options_.apply(database_.get(), records[*failed_]));
      if (sqlite3_get_autocommit(database_.get()) != 0) {
        return absl::AbortedError("SQLite has rolled back the inbox's transaction after an error");
      }
    }
    failed_.reset();
    return absl::OkStatus();
  }

  const SqliteInboxOptions options_;
  internal::OffsetsTable offsets_;
  Database database_;
  std::optional<std::size_t> failed_;  // the record at which the last Put has failed
};

}  // namespace
}  // namespace sqlite

std::unique_ptr<SinkTask> SqliteInbox(SqliteInboxOptions options) {
  return std::make_unique<sqlite::Inbox>(std::move(options));
}

}  // namespace eventlog::inline v1
