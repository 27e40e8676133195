// A source that uses a table as a queue. Rows are deleted once the log has stored them.
//
// The source position in the log lists the rows of the last batch, so that they can still be
// deleted after a crash. Batches are numbered, and both the position and the database store the
// last number. A mismatch reveals that the log or the database was restored from a backup.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "connect/postgres/outbox_schema.h"
#include "connect/postgres/session.h"
#include "eventlog/clock.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/wake_fd.h"
#include "text/hex.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

constexpr int kMaxBatchRows = 1'000;
constexpr int64_t kMaxBatchBytes = 4 << 20;
// Counting reads the whole table, so the count is estimated in between.
constexpr absl::Duration kCountInterval = absl::Seconds(5);

// Transactions that NOTIFY commit one at a time. A process therefore notifies only once per
// kNotifyInterval, and the relay polls frequently for longer than that after each notification.
constexpr absl::Duration kNotifyInterval = absl::Milliseconds(50);
constexpr absl::Duration kFastPollTime = absl::Milliseconds(100);
constexpr absl::Duration kFastPollInterval = absl::Milliseconds(10);
// A transaction that has notified cannot be prepared.
constexpr char kInsertAndNotify[] =
    "WITH added AS ({}) SELECT pg_notify('eventlog_outbox', 'OUTBOX') "
    "WHERE current_setting('max_prepared_transactions') = '0'";

absl::Duration Now() { return Clock::System()->Monotonic(); }

bool IsNotificationDue(const PGconn* connection, std::string_view table) {
  static std::array<std::atomic<int64_t>, 64> next_ms;  // a collision only delays the relay
  const char* const database = PQdb(connection);
  std::atomic<int64_t>& next =
      next_ms[std::hash<std::string>()(fmt::format("{} {}", database ? database : "", table)) %
              next_ms.size()];
  if (absl::ToInt64Milliseconds(Now()) < next) return false;
  next = absl::ToInt64Milliseconds(Now() + kNotifyInterval);
  return true;
}

constexpr char kFindTable[] = "SELECT to_regclass('OUTBOX')::text";
constexpr char kFindTopicColumn[] =
    "SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass('OUTBOX') AND attname = 'topic'";

// Query for the next batch. It returns at most $1 rows, and stops once their values total $2 bytes.
// NUMBER is replaced with the first expression of the table's index.
constexpr char kRead[] = R"(
SELECT id::text, token::text, number::text, size::text, topic,
       coalesce(key_bytes, convert_to(key, 'UTF8')),
       coalesce(value_bytes, convert_to(value, 'UTF8')),
       floor(extract(epoch FROM timestamp) * 1000)::bigint::text,
       coalesce(array_to_string(headers_bytes, ',', '-'),
                (SELECT string_agg(convert_to(name, 'UTF8')::text || ',' ||
                                   coalesce(convert_to(value, 'UTF8')::text, '-'), ',')
                 FROM jsonb_each_text(headers) AS header(name, value)))
FROM (SELECT *, sum(size) OVER (ORDER BY number, id) - size AS size_before
      FROM (SELECT id, token, NUMBER AS number, topic, key, value, headers, timestamp, key_bytes,
                   value_bytes, headers_bytes,
                   coalesce(octet_length(value_bytes), octet_length(value), 0) AS size
            FROM OUTBOX ORDER BY NUMBER, id LIMIT $1) AS next) AS counted
WHERE size_before < $2 ORDER BY counted.number, counted.id)";

constexpr char kDeleteBatch[] = R"(
WITH gone AS (DELETE FROM OUTBOX AS here USING unnest($2::bigint[], $3::uuid[]) AS given(id, token)
              WHERE here.id = given.id AND here.token = given.token)
SELECT setval('OUTBOX_batches', $1::bigint)::text, set_config('synchronous_commit', 'off', true))";

// A batch of outbox rows. The log stores the last one as the source position, in the form "NUMBER
// IDS TOKENS".
struct Batch {
  int64_t number = 0;  // sequence number of this batch, starting at 1
  std::string ids = {};
  std::string tokens = {};

  std::string ToPosition() const { return fmt::format("{} {} {}", number, ids, tokens); }
  static absl::StatusOr<Batch> FromPosition(std::string_view position) {
    const std::vector<std::string> parts = absl::StrSplit(internal::ToAbsl(position), ' ');
    Batch batch;
    if (parts.size() != 3 || !absl::SimpleAtoi(parts[0], &batch.number)) {
      return absl::FailedPreconditionError(
          "the stored position of this connector belongs to another kind of source; choose a new "
          "connector name");
    }
    batch.ids = parts[1];
    batch.tokens = parts[2];
    return batch;
  }
};

std::optional<std::string> BytesField(const Result& rows, int row, int column) {
  if (PQgetisnull(rows.get(), row, column) != 0) return std::nullopt;
  return std::string(Field(rows, row, column));
}

// Parses alternating header names and values, each written as "\x6162", or "-" for a null value.
absl::StatusOr<Headers> HeadersOf(std::string_view text) {
  Headers headers;
  if (text.empty()) return headers;
  const std::vector<std::string> parts =
      absl::StrSplit(absl::StrReplaceAll(internal::ToAbsl(text), {{"\\x", ""}}), ',');
  for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
    const bool has_value = parts[i + 1] != "-";
    const auto name = text::BytesFromHex(parts[i]);
    const auto value = text::BytesFromHex(has_value ? parts[i + 1] : "");
    if (!name.has_value() || !value.has_value()) {
      return absl::DataLossError(
          fmt::format("cannot decode the headers of an outbox row: {}", text));
    }
    headers.Add(*name, has_value ? BytesView(*value) : BytesView());
  }
  return headers;
}

// `run` executes one statement. The creation fails if another session creates the table first.
absl::Status CreateIfMissing(std::string_view table,
                             absl::FunctionRef<absl::StatusOr<Result>(const std::string&)> run) {
  const auto exists = [&]() -> absl::StatusOr<bool> {
    EVENTLOG_ASSIGN_OR_RETURN(const Result found, run(ForTable(table, kFindTable)));
    return PQgetisnull(found.get(), 0, 0) == 0;
  };
  EVENTLOG_ASSIGN_OR_RETURN(const bool existed, exists());
  if (existed) return absl::OkStatus();
  const absl::Status created = run(PostgresOutboxSchema(table)).status();
  return created.ok() || exists().value_or(false) ? absl::OkStatus() : created;
}

class Outbox final : public SourceTask {
 public:
  explicit Outbox(PostgresOutboxOptions options) : options_(std::move(options)) {
    absl::StatusOr<internal::EventFd> wake = internal::EventFd::Create();
    created_ = wake.status();
    if (wake.ok()) wake_.emplace(*std::move(wake));
  }

  absl::Status CheckOptions() const override {
    EVENTLOG_RETURN_IF_ERROR(created_);
    internal::ValidationErrors errors;
    const std::string_view problem = ValidateConnection(options_.connection);
    errors.Require(problem.empty(), problem);
    errors.Require(IsPlainName(options_.table),
                   "the option 'table' must be a name of lowercase letters, digits and '_', "
                   "optionally with a schema");
    errors.Require(options_.poll_interval >= absl::Milliseconds(1) &&
                       options_.poll_interval <= absl::Minutes(1),
                   "poll_interval must be 1 ms to 1 min");
    return errors.Check("PostgresOutboxOptions");
  }

  absl::Status Start(std::string_view position) override {
    position_ = std::string(position);
    EVENTLOG_RETURN_IF_ERROR(session_.Connect(options_.connection));
    // Use READ COMMITTED, because a schema upgrade rewrites the outbox table, and the table then
    // appears empty to a transaction with an older snapshot.
    EVENTLOG_RETURN_IF_ERROR(
        session_.Execute("SET default_transaction_isolation = 'read committed'; "
                         "LISTEN eventlog_outbox"));
    EVENTLOG_RETURN_IF_ERROR(session_.Lock(Statement("outbox OUTBOX")));
    EVENTLOG_RETURN_IF_ERROR(FindTable());
    EVENTLOG_RETURN_IF_ERROR(InspectTable());
    EVENTLOG_ASSIGN_OR_RETURN(batches_, CountBatches());
    warns_of_other_log_ = position.empty() && batches_ > 0;
    next_count_ = -absl::InfiniteDuration();
    if (position.empty()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const Batch last, Batch::FromPosition(position));
    EVENTLOG_RETURN_IF_ERROR(Compare(last.number));
    return DeleteBatch(last);
  }

  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override {
    const absl::Duration end = Now() + timeout;
    out->position = position_;
    if (std::exchange(warns_of_other_log_, false)) {
      out->warning = Statement(
          "this log has no position for the outbox, but OUTBOX has delivered events before; they "
          "are missing here if the log is new or was restored from a backup");
    }
    while (true) {
      EVENTLOG_RETURN_IF_ERROR(Read(out));
      EVENTLOG_RETURN_IF_ERROR(CountRemaining(out));
      if (!out->records.empty()) return MakeDurable();
      const absl::Duration left = end - Now();
      if (left <= absl::ZeroDuration() || !Pause(std::min(left, options_.poll_interval))) {
        return absl::OkStatus();
      }
    }
  }

  absl::Status Commit(std::string_view position) override {
    position_ = std::string(position);
    EVENTLOG_ASSIGN_OR_RETURN(const Batch last, Batch::FromPosition(position));
    return DeleteBatch(last);
  }

  void Stop() override { session_.Close(); }

  void Wakeup() override {
    session_.Wakeup();
    if (wake_.has_value()) wake_->Wake();
  }

 private:
  std::string Statement(absl::string_view text) const { return ForTable(options_.table, text); }

  // Creates the outbox table if it is missing. Fails instead if the log has a stored position,
  // because the table must then have been dropped.
  absl::Status FindTable() {
    if (position_.empty()) {
      return CreateIfMissing(options_.table,
                             [this](const std::string& sql) { return session_.Query(sql); });
    }
    EVENTLOG_ASSIGN_OR_RETURN(const Result found, session_.Query(Statement(kFindTable)));
    if (PQgetisnull(found.get(), 0, 0) == 0) return absl::OkStatus();
    return absl::FailedPreconditionError(
        Statement("the table OUTBOX no longer exists, but this connector has read events from it"));
  }

  absl::StatusOr<int64_t> CountBatches() {
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result counted,
        session_.Query(Statement("SELECT last_value::text FROM OUTBOX_batches")));
    return NumberField(counted, 0, 0);
  }

  // A dump can be restored without ending this session. Start then finds out what has happened.
  absl::Status CheckNotRestored() {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t batches, CountBatches());
    if (batches == batches_) return absl::OkStatus();
    return absl::AbortedError(Statement("OUTBOX_batches was changed while the relay was running"));
  }

  // Checks that the last batch number in the database matches the one in the log, `in_log`. The
  // database may be one batch behind, because a batch is stored in the log before it is deleted.
  absl::Status Compare(int64_t in_log) const {
    if (batches_ == in_log || batches_ == in_log - 1) return absl::OkStatus();
    const bool is_old_log = batches_ > in_log;
    return absl::FailedPreconditionError(fmt::format(
        "{} was restored from a backup: batch {} of {} is the last one in the log, but batch {} is "
        "the last one that the database delivered. {}. Then run SELECT setval('{}_batches', {})",
        is_old_log ? "another log has read the outbox, or this log" : "the database", in_log,
        FullName(options_.table), batches_,
        is_old_log ? "Insert the missing events again, if you can recover them"
                   : "Delete the rows that the log already contains",
        FullName(options_.table), in_log));
  }

  // Detects the table layout and checks the trigger. Without the trigger, the rows of a fast-layout
  // table would be read in ID order instead of commit order.
  absl::Status InspectTable() {
    EVENTLOG_ASSIGN_OR_RETURN(const Result found, session_.Query(Statement(kDescribeOutbox)));
    has_fast_layout_ = Field(found, 0, 0) == "true";
    if (!has_fast_layout_ || Field(found, 0, 1) == "true") return absl::OkStatus();
    return absl::FailedPreconditionError(
        Statement("the trigger number_at_commit of OUTBOX is missing or disabled, so its events "
                  "may be out of order; execute PostgresOutboxSchema again"));
  }

  // Reads the next rows. A schema upgrade may happen at any time, so the query is repeated if the
  // table layout has changed.
  absl::StatusOr<Result> NextRows() {
    for (;;) {
      const bool had_fast_layout = has_fast_layout_;
      const std::string read = absl::StrReplaceAll(
          kRead, {{"NUMBER", had_fast_layout ? "coalesce(commit_number, id)" : "commit_number"}});
      EVENTLOG_ASSIGN_OR_RETURN(Result rows,
                                session_.Query(Statement(read), {std::to_string(kMaxBatchRows),
                                                                 std::to_string(kMaxBatchBytes)}));
      if (PQntuples(rows.get()) > 0) EVENTLOG_RETURN_IF_ERROR(InspectTable());
      if (has_fast_layout_ == had_fast_layout) return rows;
    }
  }

  absl::Status Read(SourceRecords* out) {
    EVENTLOG_ASSIGN_OR_RETURN(const Result rows, NextRows());
    const int count = WholeTransactions(rows, &out->caught_up);
    if (count == 0) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(CheckNotRestored());
    Array ids;
    Array tokens;
    for (int row = 0; row < count; ++row) {
      if (PQgetisnull(rows.get(), row, 2) != 0) {
        return absl::FailedPreconditionError(
            Statement("a row of OUTBOX was added without the trigger number_at_commit. Execute "
                      "PostgresOutboxSchema again, then run UPDATE OUTBOX SET commit_number = "
                      "nextval('OUTBOX_commits') WHERE commit_number IS NULL"));
      }
      EVENTLOG_ASSIGN_OR_RETURN(Headers headers, HeadersOf(Field(rows, row, 8)));
      if (options_.add_id && !headers.view().Last("id").has_value()) {
        headers.Add("id", Field(rows, row, 1));
      }
      ids.Add(NumberField(rows, row, 0));
      tokens.Add(Field(rows, row, 1));
      out->records.push_back({.topic = std::string(Field(rows, row, 4)),
                              .offset = NumberField(rows, row, 0),
                              .timestamp = absl::FromUnixMillis(NumberField(rows, row, 7)),
                              .key = BytesField(rows, row, 5),
                              .value = BytesField(rows, row, 6),
                              .headers = std::move(headers)});
    }
    out->position = Batch{batches_ + 1, ids.text(), tokens.text()}.ToPosition();
    return absl::OkStatus();
  }

  absl::Status CountRemaining(SourceRecords* out) {
    if (!out->caught_up && Now() >= next_count_) {
      EVENTLOG_ASSIGN_OR_RETURN(const Result counted,
                                session_.Query(Statement("SELECT count(*)::text FROM OUTBOX")));
      rows_ = NumberField(counted, 0, 0);
      next_count_ = Now() + kCountInterval;
    }
    rows_ = out->caught_up ? 0 : std::max<int64_t>(rows_ - std::ssize(out->records), 1);
    out->remaining = rows_;
    return absl::OkStatus();
  }

  // Returns how many of `rows` go into this batch. If the query hit a limit, its last transaction
  // may be incomplete, so that transaction is left for the next batch unless it is the only one.
  // Sets `*all` if no limit was hit.
  static int WholeTransactions(const Result& rows, bool* all) {
    const int count = PQntuples(rows.get());
    int64_t bytes = 0;
    for (int row = 0; row < count; ++row) bytes += NumberField(rows, row, 3);
    *all = count < kMaxBatchRows && bytes < kMaxBatchBytes;
    if (*all) return count;
    int whole = count;
    while (whole > 0 && Field(rows, whole - 1, 2) == Field(rows, count - 1, 2)) --whole;
    return whole == 0 ? count : whole;
  }

  // Makes the rows that were just read durable in PostgreSQL. With synchronous_commit=off, a server
  // crash can lose transactions that were already visible. A synchronous commit flushes all earlier
  // transactions, so the log never stores an event of a lost transaction.
  absl::Status MakeDurable() {
    return session_.Execute(
        "SELECT set_config('synchronous_commit', 'on', true), "
        "pg_logical_emit_message(true, 'eventlog', '')");
  }

  // Deletes the rows of a batch, with an asynchronous commit. The next batch makes the deletion
  // durable. If a crash loses the deletion before that, Start repeats it.
  absl::Status DeleteBatch(const Batch& batch) {
    EVENTLOG_RETURN_IF_ERROR(session_.Query(
        Statement(kDeleteBatch), {std::to_string(batch.number), batch.ids, batch.tokens}));
    batches_ = batch.number;
    return absl::OkStatus();
  }

  // Waits for a notification, at most for `time`. Returns false if Wakeup was called before or
  // during the wait.
  bool Pause(absl::Duration time) {
    if (Now() < fast_polls_end_) time = std::min(time, kFastPollInterval);
    if (session_.AwaitNotification(FullName(options_.table), wake_->fd(), time)) {
      fast_polls_end_ = Now() + kFastPollTime;
    }
    return !wake_->Take();
  }

  const PostgresOutboxOptions options_;
  Session session_;
  std::string position_;          // the last position that the log has stored
  int64_t batches_ = 0;           // number of batches that the database has delivered
  bool has_fast_layout_ = false;  // see outbox_schema.h
  bool warns_of_other_log_ = false;
  int64_t rows_ = 0;  // about how many rows follow the last batch
  absl::Duration next_count_;
  absl::Duration fast_polls_end_;
  absl::Status created_;  // whether wake_ could be created
  std::optional<internal::WakeFd> wake_;
};

}  // namespace
}  // namespace postgres

std::unique_ptr<SourceTask> PostgresOutbox(PostgresOutboxOptions options) {
  return std::make_unique<postgres::Outbox>(std::move(options));
}

absl::Status CreatePostgresOutbox(pg_conn* connection, std::string_view table) {
  if (!postgres::IsPlainName(table)) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "the name of an outbox table must consist of lowercase letters, "
                               "digits and '_', optionally with a schema");
  }
  if (const PGTransactionStatusType state = PQtransactionStatus(connection);
      state == PQTRANS_INTRANS || state == PQTRANS_INERROR) {
    return absl::FailedPreconditionError(
        "CreatePostgresOutbox cannot run in a transaction, which a concurrent call would abort");
  }
  const auto run = [connection](const std::string& sql) -> absl::StatusOr<postgres::Result> {
    postgres::Result result(PQexec(connection, sql.c_str()));
    EVENTLOG_RETURN_IF_ERROR(postgres::StatusOf(connection, result.get()));
    return result;
  };
  EVENTLOG_RETURN_IF_ERROR(postgres::CreateIfMissing(table, run));
  EVENTLOG_ASSIGN_OR_RETURN(const postgres::Result columns,
                            run(postgres::ForTable(table, postgres::kFindTopicColumn)));
  if (PQntuples(columns.get()) > 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      fmt::format("the table {} is not an eventlog outbox; choose another name", table));
}

absl::Status AppendToOutbox(pg_conn* connection, std::string_view topic,
                            const ProducerRecord& record, std::string_view table) {
  if (record.partition != kAnyPartition || record.expected_version != kAnyOffset ||
      record.expected_offset != kAnyOffset) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "outbox records must not set partition, expected_version or expected_offset");
  }
  const auto bytes = [](const BytesView& view) {
    return view.is_null() ? std::nullopt : std::optional(postgres::Bytes(view.view()));
  };
  std::optional<std::string> timestamp;
  if (record.timestamp.has_value()) {
    timestamp = std::to_string(absl::ToUnixMillis(*record.timestamp));
  }
  std::string insert =
      "INSERT INTO OUTBOX(topic, key_bytes, value_bytes, headers_bytes, timestamp) VALUES "
      "($1, $2, $3, $4, coalesce(timestamptz 'epoch' + $5 * interval '1 ms', now()))";
  if (postgres::IsNotificationDue(connection, table)) {
    insert = fmt::format(postgres::kInsertAndNotify, insert);
  }
  insert = postgres::ForTable(table, insert);
  const postgres::Parameters parameters = {std::string(topic), bytes(record.key),
                                           bytes(record.value),
                                           postgres::NamesAndValues(record.headers), timestamp};
  const postgres::Result inserted(
      PQexecParams(connection, insert.c_str(), static_cast<int>(parameters.size()), nullptr,
                   postgres::PointersTo(parameters).data(), nullptr, nullptr, /*resultFormat=*/0));
  return postgres::StatusOf(connection, inserted.get());
}

}  // namespace eventlog::inline v1
