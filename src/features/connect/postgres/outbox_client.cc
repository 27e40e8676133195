// The statements that run on the application's own connection.
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/error.h"
#include "connect/postgres/outbox_schema.h"
#include "connect/postgres/result.h"
#include "connect/postgres/values.h"
#include "eventlog/clock.h"
#include "eventlog/postgres_outbox.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

// A transaction that has notified cannot be prepared.
constexpr char kInsertAndNotify[] =
    "WITH added AS ({}) SELECT pg_notify('eventlog_outbox', 'OUTBOX'::regclass::oid::text) "
    "WHERE current_setting('max_prepared_transactions') = '0'";

constexpr char kFindTable[] = "SELECT to_regclass('OUTBOX')::text";
constexpr char kFindTopicColumn[] =
    "SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass('OUTBOX') AND attname = 'topic'";

bool IsNotificationDue(const PGconn* connection, std::string_view table) {
  static std::array<std::atomic<int64_t>, 64> next_ms;  // a collision only delays the relay
  const char* const database = PQdb(connection);
  std::atomic<int64_t>& next =
      next_ms[std::hash<std::string>()(fmt::format("{} {}", database ? database : "", table)) %
              next_ms.size()];
  const absl::Duration now = Clock::System()->Monotonic();
  if (absl::ToInt64Milliseconds(now) < next) return false;
  next = absl::ToInt64Milliseconds(now + kNotifyInterval);
  return true;
}

absl::Status CheckTableName(std::string_view table) {
  if (IsPlainName(table)) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kInvalidOption,
                             "the name of an outbox table must consist of lowercase letters, "
                             "digits and '_', optionally with a schema");
}

absl::StatusOr<Result> Execute(PGconn* connection, const std::string& sql) {
  Result result(PQexec(connection, sql.c_str()));
  EVENTLOG_RETURN_IF_ERROR(StatusOf(connection, result.get()));
  return result;
}

// The creation may fail if another session creates the table first.
absl::Status CreateIfMissing(PGconn* connection, std::string_view table) {
  const auto exists = [&]() -> absl::StatusOr<bool> {
    EVENTLOG_ASSIGN_OR_RETURN(const Result found, Execute(connection, ForTable(table, kFindTable)));
    return PQgetisnull(found.get(), 0, 0) == 0;
  };
  EVENTLOG_ASSIGN_OR_RETURN(const bool existed, exists());
  if (existed) return absl::OkStatus();
  const absl::Status created = Execute(connection, PostgresOutboxSchema(table)).status();
  return created.ok() || exists().value_or(false) ? absl::OkStatus() : created;
}

}  // namespace
}  // namespace postgres

absl::Status CreatePostgresOutbox(pg_conn* connection, std::string_view table) {
  EVENTLOG_RETURN_IF_ERROR(postgres::CheckTableName(table));
  if (const PGTransactionStatusType state = PQtransactionStatus(connection);
      state == PQTRANS_INTRANS || state == PQTRANS_INERROR) {
    return absl::FailedPreconditionError(
        "CreatePostgresOutbox cannot run in a transaction, which a concurrent call would abort");
  }
  EVENTLOG_RETURN_IF_ERROR(postgres::CreateIfMissing(connection, table));
  EVENTLOG_ASSIGN_OR_RETURN(
      const postgres::Result columns,
      postgres::Execute(connection, postgres::ForTable(table, postgres::kFindTopicColumn)));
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
  EVENTLOG_RETURN_IF_ERROR(postgres::CheckTableName(table));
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
  // Without a schema, a name such as "order" needs quotes.
  const bool has_schema = !postgres::TableName(table).schema.empty();
  insert =
      postgres::ForTable(has_schema ? std::string(table) : fmt::format("\"{}\"", table), insert);
  const postgres::Parameters parameters = {std::string(topic), bytes(record.key),
                                           bytes(record.value),
                                           postgres::NamesAndValues(record.headers), timestamp};
  const postgres::Result inserted(
      PQexecParams(connection, insert.c_str(), static_cast<int>(parameters.size()), nullptr,
                   postgres::PointersTo(parameters).data(), nullptr, nullptr, /*resultFormat=*/0));
  return postgres::StatusOf(connection, inserted.get());
}

}  // namespace eventlog::inline v1
