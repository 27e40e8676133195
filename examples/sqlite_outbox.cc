// A shop that stores its data in SQLite. Each sale and its event are one transaction. The outbox
// relays the event to the log, and a connector then mails it to the customer. Even across crashes,
// every sale has its event, and every event has its sale.
//
//   sqlite_outbox DIRECTORY    sells three lamps of a stock of two
#include "eventlog/sqlite_outbox.h"

#include <sqlite3.h>

#include <iostream>
#include <memory>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"

namespace {

absl::Status Execute(sqlite3* database, const char* sql) {
  return sqlite3_exec(database, sql, nullptr, nullptr, nullptr) == SQLITE_OK
             ? absl::OkStatus()
             : absl::FailedPreconditionError(sqlite3_errmsg(database));
}

absl::Status Sell(sqlite3* shop, eventlog::SqliteOutbox& outbox, const std::string& customer) {
  EVENTLOG_RETURN_IF_ERROR(Execute(shop, "BEGIN IMMEDIATE"));
  absl::Status sold = outbox.Append(shop, "sales", {.key = customer, .value = "a lamp"});
  if (sold.ok()) sold = Execute(shop, "UPDATE stock SET count = count - 1 WHERE item = 'lamp'");
  if (sold.ok()) return Execute(shop, "COMMIT");
  static_cast<void>(Execute(shop, "ROLLBACK"));  // also rolls back the event
  return sold;
}

// Simulates a mail service. The log stores its offsets, so it only needs to implement Put.
class Mailer : public eventlog::SinkTask {
 public:
  absl::Status Put(absl::Span<const eventlog::Record> sales,
                   absl::Span<const eventlog::TopicPartitionOffset> /*next*/) override {
    for (const auto& sale : sales) {
      std::cout << "to " << *sale.key << ": you have bought " << *sale.value << "\n";
    }
    return absl::OkStatus();
  }
};

absl::Status Run(const std::string& directory, sqlite3* shop) {
  EVENTLOG_RETURN_IF_ERROR(Execute(shop, "PRAGMA journal_mode=WAL"));
  EVENTLOG_RETURN_IF_ERROR(Execute(shop,
                                   "CREATE TABLE IF NOT EXISTS stock("
                                   "item PRIMARY KEY, count CHECK (count >= 0));"
                                   "INSERT OR REPLACE INTO stock VALUES('lamp', 2)"));
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(auto outbox,
                            eventlog::SqliteOutbox::Open(log, {.database = directory + ".db"}));
  EVENTLOG_ASSIGN_OR_RETURN(auto mailer,
                            eventlog::Connector::Start(log, std::make_unique<Mailer>(),
                                                       {.name = "mailer", .topics = {"sales"}}));
  for (const char* const customer : {"ann", "ben", "cem"}) {
    const absl::Status sold = Sell(shop, outbox, customer);
    if (!sold.ok()) std::cerr << customer << " gets nothing: " << sold << "\n";
  }
  EVENTLOG_RETURN_IF_ERROR(outbox.connector().CatchUp(absl::Seconds(30)));
  return mailer.CatchUp(absl::Seconds(30));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: sqlite_outbox DIRECTORY\n";
    return 1;
  }
  const std::string directory = argv[1];
  sqlite3* shop = nullptr;
  sqlite3_open((directory + ".db").c_str(), &shop);
  const absl::Status status = Run(directory, shop);
  if (!status.ok()) std::cerr << status << "\n";
  sqlite3_close(shop);
  return status.ok() ? 0 : 1;
}
