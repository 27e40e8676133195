// A connector that was suspended and replaced may still finish its batch. The offsets are therefore
// updated only if they have the values that this inbox last read or wrote.
#include <map>
#include <utility>

#include "base/validation_errors.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace sqlite {
namespace {

constexpr char kOffsetsTable[] = R"(CREATE TABLE IF NOT EXISTS eventlog_offsets(
  connector TEXT, topic TEXT, partition INTEGER, next_offset INTEGER NOT NULL,
  leader_epoch INTEGER NOT NULL, metadata TEXT NOT NULL, PRIMARY KEY (connector, topic, partition)
))";
constexpr char kReadOffsets[] =
    "SELECT topic, partition, next_offset, leader_epoch, metadata FROM eventlog_offsets "
    "WHERE connector = ?";
constexpr char kMoveOffset[] = R"(INSERT INTO eventlog_offsets VALUES (?1, ?2, ?3, ?4, ?5, ?6)
  ON CONFLICT (connector, topic, partition)
  DO UPDATE SET next_offset = ?4, leader_epoch = ?5, metadata = ?6 WHERE next_offset = ?7)";

int DenyTransactions(void*, int action, const char*, const char*, const char*, const char*) {
  return action == SQLITE_TRANSACTION ? SQLITE_DENY : SQLITE_OK;
}

class Inbox final : public SinkTask {
 public:
  explicit Inbox(SqliteInboxOptions options) : options_(std::move(options)) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    errors.Require(!options_.database.empty(), "the option 'database' must not be empty");
    errors.Require(!options_.name.empty(), "name must not be empty");
    errors.Require(options_.apply != nullptr, "the option 'apply' must be set");
    return errors.Check("SqliteInboxOptions");
  }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(
        database_, OpenDatabase(options_.database, SQLITE_OPEN_READWRITE, kWaitForWriters));
    // The log may delete a record as soon as Put has returned.
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "PRAGMA synchronous = FULL"));
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), kOffsetsTable));
    EVENTLOG_ASSIGN_OR_RETURN(Statement rows, Statement::Prepare(database_.get(), kReadOffsets));
    rows.BindText(0, options_.name);
    std::vector<TopicPartitionOffset> offsets;
    expected_.clear();
    for (;;) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_row, rows.Step());
      if (!has_row) return offsets;
      offsets.push_back({.topic = std::string(rows.Bytes(0)),
                         .partition = static_cast<int32_t>(rows.Integer(1)),
                         .offset = rows.Integer(2),
                         .leader_epoch = static_cast<int32_t>(rows.Integer(3)),
                         .metadata = std::string(rows.Bytes(4))});
      expected_[{offsets.back().topic, offsets.back().partition}] = offsets.back().offset;
    }
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "BEGIN IMMEDIATE"));
    absl::Status stored = ApplyAndCommit(records, next);
    // SQLite has already rolled back after some errors.
    if (!stored.ok()) Execute(database_.get(), "ROLLBACK").IgnoreError();
    return stored;
  }

  void Stop() override { database_.reset(); }

 private:
  absl::Status ApplyAndCommit(absl::Span<const Record> records,
                              absl::Span<const TopicPartitionOffset> next) {
    sqlite3_set_authorizer(database_.get(), DenyTransactions, nullptr);
    const absl::Status applied = Apply(records);
    sqlite3_set_authorizer(database_.get(), nullptr, nullptr);
    EVENTLOG_RETURN_IF_ERROR(applied);
    auto expected = expected_;
    for (const TopicPartitionOffset& offset : next) {
      int64_t& known = expected.try_emplace({offset.topic, offset.partition}, -1).first->second;
      EVENTLOG_RETURN_IF_ERROR(MoveOffset(offset, std::exchange(known, offset.offset)));
    }
    EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "COMMIT"));
    expected_ = std::move(expected);
    return absl::OkStatus();
  }

  absl::Status Apply(absl::Span<const Record> records) {
    for (const Record& record : records) {
      EVENTLOG_RETURN_IF_ERROR(options_.apply(database_.get(), record));
      if (sqlite3_get_autocommit(database_.get()) != 0) {
        return absl::AbortedError("SQLite has rolled back the inbox's transaction after an error");
      }
    }
    return absl::OkStatus();
  }

  absl::Status MoveOffset(const TopicPartitionOffset& to, int64_t from) {
    EVENTLOG_ASSIGN_OR_RETURN(Statement move, Statement::Prepare(database_.get(), kMoveOffset));
    move.BindText(0, options_.name);
    move.BindText(1, to.topic);
    move.Bind(2, to.partition);
    move.Bind(3, to.offset);
    move.Bind(4, to.leader_epoch);
    move.BindText(5, to.metadata);
    move.Bind(6, from);
    EVENTLOG_RETURN_IF_ERROR(move.Step());
    if (sqlite3_changes(database_.get()) == 1) return absl::OkStatus();
    return absl::AbortedError("another client has changed the stored offsets of inbox " +
                              options_.name);
  }

  const SqliteInboxOptions options_;
  Database database_;
  std::map<TopicPartition, int64_t> expected_;  // the offsets that this inbox last read or wrote
};

}  // namespace
}  // namespace sqlite

std::unique_ptr<SinkTask> SqliteInbox(SqliteInboxOptions options) {
  return std::make_unique<sqlite::Inbox>(std::move(options));
}

}  // namespace eventlog::inline v1
