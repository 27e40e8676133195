// A sink that stores records and their offsets in one PostgreSQL transaction.
//
// PostgreSQL may complete the COMMIT of a killed sink after a new instance of the sink has started.
// To be safe against that, Open locks the offset rows when it reads them, and Put updates them only
// if they still hold the values that this sink last read or wrote.
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "connect/postgres/session.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

constexpr char kOffsetsTable[] = R"(
CREATE TABLE public.eventlog_offsets (
  connector text,
  topic text,
  partition int,
  next_offset bigint NOT NULL,
  leader_epoch int NOT NULL,
  metadata text NOT NULL,
  PRIMARY KEY (connector, topic, partition)
))";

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

constexpr char kReadOffsets[] = R"(
SELECT topic, partition::text, next_offset::text, leader_epoch::text, metadata
FROM public.eventlog_offsets WHERE connector = $1 FOR UPDATE)";

// Updates the stored offsets with compare-and-set. $7 holds the expected current offsets, or NULL
// for a partition that should have no stored offset yet.
constexpr char kMoveOffsets[] = R"(
WITH next AS (
  SELECT * FROM unnest($2::text[], $3::int[], $4::bigint[], $5::int[], $6::text[], $7::bigint[])
    AS next(topic, partition, next_offset, leader_epoch, metadata, previous)
), moved AS (
  UPDATE public.eventlog_offsets AS kept
  SET next_offset = next.next_offset, leader_epoch = next.leader_epoch, metadata = next.metadata
  FROM next WHERE kept.connector = $1 AND kept.topic = next.topic
    AND kept.partition = next.partition AND kept.next_offset = previous
  RETURNING 1
), added AS (
  INSERT INTO public.eventlog_offsets
  SELECT $1, topic, partition, next_offset, leader_epoch, metadata FROM next WHERE previous IS NULL
  ON CONFLICT DO NOTHING RETURNING 1
) SELECT ((SELECT count(*) FROM moved) + (SELECT count(*) FROM added))::text)";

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
  explicit Sink(PostgresSinkOptions options) : options_(std::move(options)) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    const std::string_view problem = ValidateConnection(options_.connection);
    errors.Require(problem.empty(), problem);
    errors.Require(!options_.name.empty(), "name must be set");
    errors.Require(!options_.statement.empty(), "the option 'statement' must be set");
    return errors.Check("PostgresSinkOptions");
  }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_RETURN_IF_ERROR(session_.Connect(options_.connection));
    EVENTLOG_RETURN_IF_ERROR(session_.Lock("sink " + options_.name));
    EVENTLOG_RETURN_IF_ERROR(FindOffsetsTable());
    EVENTLOG_ASSIGN_OR_RETURN(auto offsets, ReadOffsets());
    EVENTLOG_RETURN_IF_ERROR(session_.Execute(kRelations));
    EVENTLOG_RETURN_IF_ERROR(TryStatement());
    return offsets;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    absl::Status stored = session_.Execute("BEGIN");
    if (stored.ok() && !records.empty()) stored = Copy(records);
    if (stored.ok() && !records.empty()) stored = session_.Execute(options_.statement);
    if (stored.ok()) stored = MoveOffsets(next);
    if (stored.ok()) stored = session_.Execute("COMMIT");
    if (!stored.ok()) {
      // Roll back, because returning InvalidArgument promises that nothing was stored, and because
      // the next Put cannot run in an aborted transaction.
      const absl::Status undone = session_.Execute("ROLLBACK");
      return undone.ok() ? stored : undone;
    }
    for (const TopicPartitionOffset& offset : next) {
      expected_offsets_[{offset.topic, offset.partition}] = offset.offset;
    }
    return absl::OkStatus();
  }

  void Stop() override { session_.Close(); }
  void Wakeup() override { session_.Wakeup(); }

 private:
  // Creates the table if it is missing. Another sink may create it concurrently.
  absl::Status FindOffsetsTable() {
    EVENTLOG_ASSIGN_OR_RETURN(const bool exists, HasOffsetsTable());
    if (exists) return absl::OkStatus();
    const absl::Status created = session_.Execute(kOffsetsTable);
    if (created.ok()) return created;
    EVENTLOG_ASSIGN_OR_RETURN(const bool exists_now, HasOffsetsTable());
    return exists_now ? absl::OkStatus() : created;
  }

  absl::StatusOr<bool> HasOffsetsTable() {
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result found, session_.Query("SELECT to_regclass('public.eventlog_offsets')::text"));
    return PQgetisnull(found.get(), 0, 0) == 0;
  }

  absl::StatusOr<std::vector<TopicPartitionOffset>> ReadOffsets() {
    EVENTLOG_ASSIGN_OR_RETURN(const Result rows, session_.Query(kReadOffsets, {options_.name}));
    std::vector<TopicPartitionOffset> offsets;
    expected_offsets_.clear();
    for (int row = 0; row < PQntuples(rows.get()); ++row) {
      offsets.push_back({.topic = std::string(Field(rows, row, 0)),
                         .partition = static_cast<int32_t>(NumberField(rows, row, 1)),
                         .offset = NumberField(rows, row, 2),
                         .leader_epoch = static_cast<int32_t>(NumberField(rows, row, 3)),
                         .metadata = std::string(Field(rows, row, 4))});
      expected_offsets_[{offsets.back().topic, offsets.back().partition}] = offsets.back().offset;
    }
    return offsets;
  }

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

  absl::Status MoveOffsets(absl::Span<const TopicPartitionOffset> next) {
    Array topics, partitions, offsets, epochs, metadata, previous;
    for (const TopicPartitionOffset& offset : next) {
      topics.Add(offset.topic);
      partitions.Add(offset.partition);
      offsets.Add(offset.offset);
      epochs.Add(offset.leader_epoch);
      metadata.Add(offset.metadata);
      const auto left = expected_offsets_.find({offset.topic, offset.partition});
      if (left == expected_offsets_.end()) {
        previous.AddNull();
      } else {
        previous.Add(left->second);
      }
    }
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result moved,
        session_.Query(kMoveOffsets,
                       {options_.name, topics.text(), partitions.text(), offsets.text(),
                        epochs.text(), metadata.text(), previous.text()}));
    if (NumberField(moved, 0, 0) == static_cast<int64_t>(next.size())) return absl::OkStatus();
    return absl::AbortedError("another client has changed the stored offsets of sink " +
                              options_.name);
  }

  const PostgresSinkOptions options_;
  Session session_;
  std::map<TopicPartition, int64_t>
      expected_offsets_;  // the offsets that this sink last read or wrote
};

}  // namespace
}  // namespace postgres

std::unique_ptr<SinkTask> PostgresSink(PostgresSinkOptions options) {
  return std::make_unique<postgres::Sink>(std::move(options));
}

}  // namespace eventlog::inline v1
