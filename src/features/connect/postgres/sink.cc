// A sink that stores records and their offsets in one PostgreSQL transaction.
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/validation_errors.h"
#include "connect/offsets_table.h"
#include "connect/postgres/schema.h"
#include "connect/postgres/session.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

// The temporary table and views that the user's SQL statement reads. The views convert bytes to
// text or JSON only for the columns that the statement uses.
constexpr char kRelations[] = R"(
CREATE TEMP TABLE eventlog_put (
  topic text, partition int, "offset" bigint, timestamp timestamptz, key bytea, value bytea,
  headers text, is_latest boolean
) ON COMMIT DELETE ROWS;
CREATE TEMP VIEW eventlog_records AS
  SELECT topic, partition, "offset", timestamp, convert_from(key, 'UTF8') AS key,
         convert_from(value, 'UTF8')::jsonb AS value, value AS raw,
         (SELECT coalesce(jsonb_object(array_agg(convert_from(part, 'UTF8') ORDER BY number)), '{}')
          FROM unnest(headers::bytea[]) WITH ORDINALITY AS header(part, number)) AS headers,
         is_latest
  FROM eventlog_put;
CREATE TEMP VIEW records AS
  SELECT topic, partition, "offset", timestamp, key, value, raw, headers FROM eventlog_records;
CREATE TEMP VIEW latest AS
  SELECT topic, partition, "offset", timestamp, key, value, raw, headers FROM eventlog_records
  WHERE is_latest)";

// Rows in the binary format of COPY.
class CopyRows {
 public:
  CopyRows() : bytes_("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", 19) {}

  void BeginRow(int16_t fields) { AppendNumber(fields); }
  void AddNull() { AppendNumber(int32_t{-1}); }
  void Add(std::string_view bytes) {
    AppendNumber(static_cast<int32_t>(bytes.size()));
    bytes_ += bytes;
  }
  void Add(const std::optional<std::string>& bytes) {
    bytes.has_value() ? Add(std::string_view(*bytes)) : AddNull();
  }
  template <typename Number>
  void AddNumber(Number number) {
    AppendNumber(static_cast<int32_t>(sizeof number));
    AppendNumber(number);
  }
  void End() { AppendNumber(int16_t{-1}); }
  // Returns the bytes that were added since the last call.
  std::string Take() { return std::exchange(bytes_, {}); }

 private:
  // Appends the number in big-endian byte order.
  template <typename Number>
  void AppendNumber(Number number) {
    for (int shift = 8 * static_cast<int>(sizeof number); shift > 0;) {
      shift -= 8;
      bytes_ += static_cast<char>(static_cast<uint64_t>(number) >> shift);
    }
  }

  std::string bytes_;
};

class Sink final : public SinkTask {
 public:
  explicit Sink(PostgresSinkOptions options)
      : options_(std::move(options)),
        offsets_(internal::OffsetsTable::Dialect::kPostgres, options_.name) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    const std::string_view problem = ValidateConnection(options_.connection);
    errors.Require(problem.empty(), problem);
    errors.Require(!options_.name.empty(), "name must be set");
    errors.Require(!options_.statement.empty(), "the option 'statement' must be set");
    return errors.Check("PostgresSinkOptions");
  }

  std::string_view Kind() const override { return "inbox"; }
  void Initialize(const TaskContext& context) override { offsets_.Initialize(context); }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_RETURN_IF_ERROR(session_.Connect(options_.connection));
    EVENTLOG_RETURN_IF_ERROR(session_.BeginTransaction());
    EVENTLOG_ASSIGN_OR_RETURN(schema_, Schema::Find(&session_, offsets_.claim()));
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<TopicPartitionOffset> offsets, offsets_.Open(*schema_));
    EVENTLOG_RETURN_IF_ERROR(session_.Execute("COMMIT"));
    EVENTLOG_RETURN_IF_ERROR(session_.Execute(kRelations));
    EVENTLOG_RETURN_IF_ERROR(TryStatement());
    return offsets;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    absl::Status stored = session_.Execute("BEGIN");
    if (stored.ok()) stored = offsets_.Move(*schema_, next);
    is_isolable_ = stored.ok() && !records.empty();
    if (stored.ok() && !records.empty()) stored = Copy(records);
    if (stored.ok() && !records.empty()) stored = session_.Execute(options_.statement);
    if (stored.ok()) stored = session_.Execute("COMMIT");
    if (!stored.ok()) {
      // Roll back, because returning InvalidArgument promises that nothing was stored, and because
      // the next Put cannot run in an aborted transaction.
      const absl::Status undone = session_.Execute("ROLLBACK");
      is_isolable_ = is_isolable_ && undone.ok();
      return undone.ok() ? stored : undone;
    }
    offsets_.NoteStored(next);
    return absl::OkStatus();
  }

  PutFailure DescribeFailure() const override { return {.is_isolable = is_isolable_}; }
  void Stop() override { session_.Close(); }
  void Wakeup() override { session_.Wakeup(); }

 private:
  // Runs the user's statement once without records. This detects a missing table early, and detects
  // a COMMIT in the statement before it can do harm. Data errors are ignored, because there is no
  // data yet.
  absl::Status TryStatement() {
    EVENTLOG_RETURN_IF_ERROR(session_.Execute("BEGIN; SAVEPOINT eventlog"));
    absl::Status tried = session_.Execute(options_.statement);
    if (tried.ok()) {
      tried = session_.Execute("RELEASE eventlog");
      if (absl::IsInternal(tried)) {
        tried = absl::FailedPreconditionError(
            "the SQL in the option 'statement' must not end the transaction with COMMIT or "
            "ROLLBACK");
      }
    }
    const bool is_about_data = absl::IsInvalidArgument(tried) || absl::IsOutOfRange(tried);
    if (!tried.ok() && !is_about_data) return tried;
    return session_.Execute("ROLLBACK");
  }

  absl::Status Copy(absl::Span<const Record> records) {
    const std::vector<bool> is_latest = FindLatest(records);
    CopyRows rows;
    std::size_t next = 0;
    return session_.Copy("COPY eventlog_put FROM STDIN (FORMAT binary)", [&] {
      if (next < records.size()) AddRow(records[next], is_latest[next], &rows);
      if (next == records.size()) rows.End();
      ++next;
      return rows.Take();
    });
  }

  static void AddRow(const Record& record, bool is_latest, CopyRows* rows) {
    constexpr int64_t kPostgresEpochMs = 946'684'800'000;  // the year 2000
    rows->BeginRow(8);
    rows->Add(std::string_view(record.topic));
    rows->AddNumber(record.partition);
    rows->AddNumber(record.offset);
    if (record.timestamp == absl::InfinitePast()) {  // a transform may have unset it
      rows->AddNull();
    } else {
      rows->AddNumber((absl::ToUnixMillis(record.timestamp) - kPostgresEpochMs) * 1000);
    }
    rows->Add(record.key);
    rows->Add(record.value);
    rows->Add(std::string_view(NamesAndValues(record.headers.view())));
    rows->AddNumber(static_cast<int8_t>(is_latest));
  }

  // Returns, for each record, whether it is the last one with its topic and key in `records`. The
  // result is always true for a record without a key.
  static std::vector<bool> FindLatest(absl::Span<const Record> records) {
    std::vector<bool> is_latest(records.size());
    std::set<std::pair<std::string_view, std::string_view>> seen;
    for (std::size_t i = records.size(); i-- > 0;) {
      const Record& record = records[i];
      is_latest[i] = !record.key.has_value() || seen.insert({record.topic, *record.key}).second;
    }
    return is_latest;
  }

  const PostgresSinkOptions options_;
  internal::OffsetsTable offsets_;
  Session session_;
  std::optional<Schema> schema_;  // of the offsets
  bool is_isolable_ = false;      // the last Put has failed in the statement or at the commit
};

}  // namespace
}  // namespace postgres

std::unique_ptr<SinkTask> PostgresSink(PostgresSinkOptions options) {
  return std::make_unique<postgres::Sink>(std::move(options));
}

}  // namespace eventlog::inline v1
