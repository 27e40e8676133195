// One worker of an order service. Start any number of them: they share the log, and one at a time
// relays the outbox, calls the webhook, mirrors to Kafka and writes the invoices.
//
//   outbox_service LOG DATABASE WEBHOOK_URL SECRET_FILE KAFKA_SERVERS
//
// DATABASE is an SQLite file or a PostgreSQL URL with the tables of outbox_service.sql.
#include <libpq-fe.h>
#include <sqlite3.h>

#include <functional>
#include <iostream>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/sqlite_outbox.h"
#include "eventlog/status_macros.h"
#include "eventlog/webhook_sink.h"

namespace {

using eventlog::Connector;

constexpr char kPlaceOrder[] =
    "UPDATE customers SET orders = orders + 1 "
    "WHERE name = (SELECT name FROM customers WHERE active ORDER BY random() LIMIT 1) AND active "
    R"(RETURNING name, '{"customer":"' || name || '","number":' || orders || '}')";

[[noreturn]] void KeepOrdering(const std::function<absl::Status()>& place_order) {
  for (;; absl::SleepFor(absl::Milliseconds(10))) {
    if (const absl::Status placed = place_order(); !placed.ok()) std::cerr << placed << "\n";
  }
}

// --- SQLite

// Runs a statement with at most one parameter, and passes each row to `use`.
absl::Status Query(sqlite3* database, const char* sql, const std::string& parameter = "",
                   const std::function<void(sqlite3_stmt*)>& use = {}) {
  sqlite3_stmt* statement = nullptr;
  sqlite3_prepare_v2(database, sql, -1, &statement, nullptr);
  sqlite3_bind_text(statement, 1, parameter.c_str(), -1, nullptr);
  int result = 0;
  while ((result = sqlite3_step(statement)) == SQLITE_ROW) use(statement);
  sqlite3_finalize(statement);
  return result == SQLITE_DONE ? absl::OkStatus() : absl::InternalError(sqlite3_errmsg(database));
}

absl::Status WriteInvoice(sqlite3* database, const eventlog::Record& order) {
  return Query(database,
               "INSERT INTO invoices(customer, number) VALUES (?1 ->> 'customer', ?1 ->> 'number')",
               order.value.value_or(""));
}

absl::Status PlaceOrder(sqlite3* shop, eventlog::SqliteOutbox& outbox) {
  EVENTLOG_RETURN_IF_ERROR(Query(shop, "BEGIN IMMEDIATE"));
  std::string customer, order;
  absl::Status placed = Query(shop, kPlaceOrder, "", [&](sqlite3_stmt* row) {
    customer = reinterpret_cast<const char*>(sqlite3_column_text(row, 0));
    order = reinterpret_cast<const char*>(sqlite3_column_text(row, 1));
  });
  if (placed.ok() && !order.empty()) {
    placed = outbox.Append(shop, "orders", {.key = customer, .value = order});
  }
  placed.Update(Query(shop, placed.ok() ? "COMMIT" : "ROLLBACK"));
  return placed;
}

absl::Status RunOnSqlite(eventlog::Log& log, const std::string& file) {
  sqlite3* shop = nullptr;
  sqlite3_open(file.c_str(), &shop);
  sqlite3_busy_timeout(shop, 5'000);
  EVENTLOG_ASSIGN_OR_RETURN(
      auto outbox,
      eventlog::SqliteOutbox::Open(
          log, {.database = file, .standby = true, .dead_letter_topic = "dead", .add_id = true}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto billing,
      Connector::Start(log, eventlog::SqliteInbox({file, "billing", WriteInvoice}),
                       {.name = "billing", .topics = {"orders"}, .standby = true}));
  KeepOrdering([&] { return PlaceOrder(shop, outbox); });
}

// --- PostgreSQL

constexpr char kWriteInvoices[] =
    "INSERT INTO invoices(customer, number) "
    "SELECT value ->> 'customer', (value ->> 'number')::int FROM records";

absl::Status PlaceOrder(PGconn* shop) {
  const std::unique_ptr<PGresult, decltype(&PQclear)> rows(
      PQexec(shop, absl::StrCat("BEGIN; ", kPlaceOrder).c_str()), PQclear);
  absl::Status placed;
  if (PQntuples(rows.get()) == 1) {
    placed = eventlog::AppendToOutbox(
        shop, "orders",
        {.key = PQgetvalue(rows.get(), 0, 0), .value = PQgetvalue(rows.get(), 0, 1)});
  }
  PQclear(PQexec(shop, placed.ok() ? "COMMIT" : "ROLLBACK"));
  return placed;
}

absl::Status RunOnPostgres(eventlog::Log& log, const std::string& url) {
  PGconn* const shop = PQconnectdb(url.c_str());
  EVENTLOG_RETURN_IF_ERROR(eventlog::CreatePostgresOutbox(shop));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto relay,
      Connector::Start(log, eventlog::PostgresOutbox({.connection = url, .add_id = true}),
                       {.name = "postgres-outbox", .dead_letter_topic = "dead", .standby = true}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto billing,
      Connector::Start(log, eventlog::PostgresSink({url, "billing", kWriteInvoices}),
                       {.name = "billing", .topics = {"orders"}, .standby = true}));
  KeepOrdering([&] { return PlaceOrder(shop); });
}

absl::Status Run(const std::string& directory, const std::string& database,
                 const eventlog::WebhookSinkOptions& webhook, const std::string& servers) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log,
                            eventlog::Log::Open({.directory = directory, .shared = true}));
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("orders", {.partitions = 4}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto shipping,
      Connector::Start(log, eventlog::WebhookSink(webhook),
                       {.name = "shipping", .topics = {"orders"}, .standby = true}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto mirror,
      eventlog::KafkaMirror::Start(
          log, {.kafka = {servers}, .name = "shop", .topics = {"orders"}, .standby = true}));
  return database.starts_with("postgres") ? RunOnPostgres(log, database)
                                          : RunOnSqlite(log, database);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6) {
    std::cerr << "usage: outbox_service LOG DATABASE WEBHOOK_URL SECRET_FILE KAFKA_SERVERS\n";
    return 2;
  }
  std::cerr << Run(argv[1], argv[2], {.url = argv[3], .secret_file = argv[4]}, argv[5]) << "\n";
  return 1;
}
