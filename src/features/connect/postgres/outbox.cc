// A source that uses a table as a queue. Rows are deleted once the log has stored them.
//
// The source position in the log lists the rows of the last batch, so that they can still be
// deleted after a crash. Batches are numbered, and both the position and the database store the
// last number. A mismatch reveals that the log or the database was restored from a backup.
//
// The relay keeps no state in its server session except LISTEN, so it works through any pooler.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "connect/claim.h"
#include "connect/postgres/outbox_schema.h"
#include "connect/postgres/schema.h"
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

constexpr absl::Duration kFastPollTime = absl::Milliseconds(100);  // twice kNotifyInterval
constexpr absl::Duration kFastPollInterval = absl::Milliseconds(10);

absl::Duration Now() { return Clock::System()->Monotonic(); }

constexpr char kFindOtherTable[] =
    "SELECT relnamespace::regnamespace::text FROM pg_class "
    "WHERE oid = to_regclass($1) AND oid <> to_regclass($2)";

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
SELECT setval('OUTBOX_batches', $1::bigint)::text)";

// A log in memory notes its last row when it stops, and the next log discards the rows up to that.
constexpr char kLastRow[] = "SELECT id || ' ' || token FROM OUTBOX ORDER BY id DESC LIMIT 1";
constexpr char kDiscardRows[] =
    "DELETE FROM OUTBOX WHERE id <= (SELECT id FROM OUTBOX WHERE id || ' ' || token = $1)";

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

class Outbox final : public SourceTask {
 public:
  explicit Outbox(PostgresOutboxOptions options) : options_(std::move(options)) {
    absl::StatusOr<internal::EventFd> wake = internal::EventFd::Create();
    created_ = wake.status();
    if (wake.ok()) wake_.emplace(*std::move(wake));
    Initialize({});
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

  std::string_view Kind() const override { return "outbox"; }
  std::string TableId() const override { return claim_.detail(); }

  void Initialize(const TaskContext& context) override {
    claim_.Request(internal::RequestOf(context, "outbox", name_.table, name_.table));
  }

  absl::Status Start(std::string_view position) override {
    position_ = std::string(position);
    stored_ = {};
    if (!position.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(stored_, Batch::FromPosition(position));
    }
    EVENTLOG_RETURN_IF_ERROR(session_.ConnectPoolable(options_.connection));
    EVENTLOG_RETURN_IF_ERROR(session_.BeginTransaction());
    EVENTLOG_RETURN_IF_ERROR(FindSchema());
    EVENTLOG_RETURN_IF_ERROR(LockTable());
    EVENTLOG_RETURN_IF_ERROR(WithPrivileges(ClaimTable()));
    EVENTLOG_RETURN_IF_ERROR(Listen());
    EVENTLOG_RETURN_IF_ERROR(session_.Execute("COMMIT"));
    is_started_ = true;
    next_count_ = -absl::InfiniteDuration();
    last_activity_ = Now();
    return absl::OkStatus();
  }

  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override {
    const absl::Duration end = Now() + timeout;
    out->position = position_;
    out->warning = std::exchange(warning_, {});
    do {
      EVENTLOG_RETURN_IF_ERROR(session_.BeginTransaction());
      EVENTLOG_RETURN_IF_ERROR(Read(out));
      EVENTLOG_RETURN_IF_ERROR(CountRemaining(out));
      if (!out->records.empty()) return BeginBatch();
      EVENTLOG_RETURN_IF_ERROR(CheckUnchanged());
      EVENTLOG_RETURN_IF_ERROR(session_.Execute("COMMIT"));
    } while (Pause(end));
    return absl::OkStatus();
  }

  // The commit is asynchronous. The next batch makes it durable. If a crash loses it before that,
  // Start repeats the deletion.
  absl::Status Commit(std::string_view position) override {
    position_ = std::string(position);
    EVENTLOG_ASSIGN_OR_RETURN(stored_, Batch::FromPosition(position));
    EVENTLOG_RETURN_IF_ERROR(DeleteStoredBatch());
    return session_.Execute("SET LOCAL synchronous_commit = off; COMMIT");
  }

  void Stop() override {
    if (std::exchange(is_started_, false) && internal::IsMemoryOwner(claim_.request().owner)) {
      NoteLastRow().IgnoreError();  // the next log then relays the remaining rows
    }
    session_.Close();
  }

  void Wakeup() override {
    session_.Wakeup();
    if (wake_.has_value()) wake_->Wake();
  }

 private:
  std::string Statement(absl::string_view text) const {
    return ForTable(schema_.FullName(name_.table), text);
  }

  absl::Status FindSchema() {
    if (!name_.schema.empty()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(schema_, Schema::Find(&session_, claim_));
    if (schema_.name().find_first_of(kUnsupportedInSchema) != std::string::npos) {
      return absl::FailedPreconditionError(
          fmt::format("an outbox needs a schema whose name contains none of {}, not {}",
                      kUnsupportedInSchema, schema_.name()));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const Schema::Rows other,
                              schema_.Run(kFindOtherTable, {name_.table, Statement("OUTBOX")}));
    if (other.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(fmt::format(
        "this log has a position in {0}, but appends go to {1}.{2}, which the search_path finds. "
        "Use the name {0} for the connector and for appends, and move the other table's rows there",
        Statement("OUTBOX"), other[0][0], name_.table));
  }

  // Excludes an adoption, and the relay of a copy of this log, until the transaction ends.
  absl::Status LockTable() {
    return internal::Annotate(session_
                                  .Query("SELECT pg_advisory_xact_lock(hashtextextended($1, 0))",
                                         {Statement("outbox OUTBOX")})
                                  .status(),
                              Statement("waiting for another relay to release its lock on OUTBOX"));
  }

  absl::Status WithPrivileges(const absl::Status& status) const {
    if (!absl::StrContains(status.message(), "SQLSTATE 42501")) return status;
    return absl::PermissionDeniedError(fmt::format(
        "{}. As the schema's owner, run the SQL of `eventlog outbox schema postgres`. Then grant "
        "the relay SELECT and DELETE on {}, SELECT and UPDATE on its sequence, and SELECT, INSERT "
        "and UPDATE on eventlog_owners",
        internal::ToStd(status.message()), Statement("OUTBOX")));
  }

  // Creates the table if necessary, and resumes after the log's position.
  absl::Status ClaimTable() {
    using Action = internal::ClaimDecision::Action;
    EVENTLOG_RETURN_IF_ERROR(schema_.LockClaims());
    EVENTLOG_ASSIGN_OR_RETURN(const bool exists, schema_.HasTable(name_.table));
    EVENTLOG_ASSIGN_OR_RETURN(batches_, exists ? CountBatches() : 0);
    EVENTLOG_ASSIGN_OR_RETURN(
        const internal::ClaimDecision decision,
        claim_.Take(schema_, {.exists = exists,
                              .has_position = batches_ > 0 || stored_.number == 1,
                              .shows_other_log = batches_ > 0 && position_.empty()}));
    if (!exists) EVENTLOG_RETURN_IF_ERROR(session_.Execute(PostgresOutboxSchema(options_.table)));
    EVENTLOG_RETURN_IF_ERROR(InspectTable());
    if (decision.action == Action::kDiscard) {
      return session_.Query(Statement(kDiscardRows), {decision.previous->detail}).status();
    }
    if (position_.empty()) {
      if (batches_ == 0 || internal::IsMemoryOwner(claim_.request().owner)) return absl::OkStatus();
      warning_ = Statement(
          "this log has no position for the outbox, but OUTBOX has delivered events before; they "
          "are missing here if the log is new or was restored from a backup");
      return absl::OkStatus();
    }
    if (decision.action != Action::kAdopt) EVENTLOG_RETURN_IF_ERROR(Compare(stored_.number));
    return DeleteStoredBatch();
  }

  // A pooler would leave LISTEN in effect for its other clients.
  absl::Status Listen() {
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result found,
        session_.Query(Statement("SELECT 'OUTBOX'::regclass::oid::text, "
                                 "current_setting('max_prepared_transactions')")));
    oid_ = Field(found, 0, 0);
    is_listening_ = !session_.has_pooler() && Field(found, 0, 1) == "0";
    return is_listening_ ? session_.Execute("LISTEN eventlog_outbox") : absl::OkStatus();
  }

  absl::Status NoteLastRow() {
    EVENTLOG_RETURN_IF_ERROR(session_.Execute("ROLLBACK"));
    EVENTLOG_RETURN_IF_ERROR(session_.BeginTransaction());
    EVENTLOG_ASSIGN_OR_RETURN(const Schema::Rows last, schema_.Run(Statement(kLastRow), {}));
    if (!last.empty()) EVENTLOG_RETURN_IF_ERROR(claim_.StoreDetail(schema_, last[0][0]));
    return session_.Execute("COMMIT");
  }

  absl::StatusOr<int64_t> CountBatches() {
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result counted,
        session_.Query(Statement("SELECT last_value::text FROM OUTBOX_batches")));
    return NumberField(counted, 0, 0);
  }

  // The table can be adopted, or a dump restored, without ending this session. Start then finds out
  // what has happened.
  absl::Status CheckUnchanged() {
    EVENTLOG_RETURN_IF_ERROR(claim_.Check(schema_));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t batches, CountBatches());
    if (batches == batches_) return absl::OkStatus();
    return absl::AbortedError(Statement("OUTBOX_batches was changed while the relay was running"));
  }

  // Checks that the last batch number in the database matches the one in the log, `in_log`. The
  // database may be one batch behind, because a batch is stored in the log before it is deleted.
  absl::Status Compare(int64_t in_log) const {
    if (batches_ == in_log || batches_ == in_log - 1) return absl::OkStatus();
    const bool is_old_log = batches_ > in_log;
    return internal::MakeError(
        ErrorReason::kDurableDataMissing,
        fmt::format(
            "{} was restored from a backup: batch {} of {} is the last one in the log, but batch "
            "{} is the last one that the database delivered. {}. Then run `eventlog connector "
            "adopt LOG {}`",
            is_old_log ? "another relay has read the outbox, or this log" : "the database", in_log,
            Statement("OUTBOX"), batches_,
            is_old_log ? "Insert the missing events again, if you can recover them"
                       : "Delete the rows that the log already contains",
            claim_.request().connector));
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

  // A pooler can hide a server crash that has lost the last deletion. Start then repeats it.
  absl::Status CheckNotStored(const Result& rows) const {
    const std::set<absl::string_view> stored =
        absl::StrSplit(stored_.tokens, absl::ByAnyChar("{\",}"), absl::SkipEmpty());
    for (int row = 0; row < PQntuples(rows.get()); ++row) {
      if (!stored.contains(internal::ToAbsl(Field(rows, row, 1)))) continue;
      return absl::AbortedError(Statement("rows that the log has stored are back in OUTBOX"));
    }
    return absl::OkStatus();
  }

  absl::Status Read(SourceRecords* out) {
    EVENTLOG_ASSIGN_OR_RETURN(const Result rows, NextRows());
    const int count = WholeTransactions(rows, &out->caught_up);
    if (count == 0) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(CheckNotStored(rows));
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
  //
  // Then begins the transaction that Commit ends, so that the log stores the rows under the lock.
  absl::Status BeginBatch() {
    last_activity_ = Now();
    if (std::exchange(has_paused_, false) && Now() >= fast_polls_end_) has_silent_writers_ = true;
    EVENTLOG_RETURN_IF_ERROR(
        session_.Execute("SELECT set_config('synchronous_commit', 'on', true), "
                         "pg_logical_emit_message(true, 'eventlog', ''); COMMIT"));
    EVENTLOG_RETURN_IF_ERROR(session_.BeginTransaction());
    EVENTLOG_RETURN_IF_ERROR(LockTable());
    return CheckUnchanged();
  }

  // Needs READ COMMITTED, because a schema upgrade rewrites the table, which then appears empty to
  // a transaction with an older snapshot.
  absl::Status DeleteStoredBatch() {
    EVENTLOG_RETURN_IF_ERROR(session_.Query(
        Statement(kDeleteBatch), {std::to_string(stored_.number), stored_.ids, stored_.tokens}));
    batches_ = stored_.number;
    return absl::OkStatus();
  }

  // Waits for a notification, or until the next poll is due. While writers notify, the pauses grow
  // with the idle time. Returns false at `end`, or if Wakeup was called before or during the wait.
  bool Pause(absl::Duration end) {
    const absl::Duration now = Now();
    if (now >= end) return false;
    absl::Duration time = options_.poll_interval;
    if (is_listening_ && !has_silent_writers_) time = std::max(time, now - last_activity_);
    if (now < fast_polls_end_) time = std::min(time, kFastPollInterval);
    has_paused_ = true;
    if (session_.AwaitNotification(oid_, wake_->fd(), std::min(time, end - now))) {
      last_activity_ = Now();
      fast_polls_end_ = last_activity_ + kFastPollTime;
      has_silent_writers_ = false;
    }
    return !wake_->Take() && Now() < end;
  }

  const PostgresOutboxOptions options_;
  const TableName name_{options_.table};
  Session session_;
  Schema schema_{&session_, name_.schema};
  internal::Claim claim_;
  bool is_started_ = false;
  std::string position_;          // the last position that the log has stored
  Batch stored_;                  // the same, parsed
  int64_t batches_ = 0;           // number of batches that the database has delivered
  bool has_fast_layout_ = false;  // see outbox_schema.h
  std::string warning_;
  int64_t rows_ = 0;  // about how many rows follow the last batch
  absl::Duration next_count_;
  std::string oid_;  // of the table
  bool is_listening_ = false;
  bool has_paused_ = false;          // since the last batch
  bool has_silent_writers_ = false;  // rows have arrived since the last notification
  absl::Duration last_activity_;
  absl::Duration fast_polls_end_;
  absl::Status created_;  // whether wake_ could be created
  std::optional<internal::WakeFd> wake_;
};

}  // namespace
}  // namespace postgres

std::unique_ptr<SourceTask> PostgresOutbox(PostgresOutboxOptions options) {
  return std::make_unique<postgres::Outbox>(std::move(options));
}

}  // namespace eventlog::inline v1
