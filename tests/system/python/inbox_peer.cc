// The C++ side of contract_inbox.py: an inbox that inserts each value into the table `invoices`,
// until the process is killed.
//
//   inbox_peer DIRECTORY DATABASE NAME TOPIC...
#include <sqlite3.h>
#include <unistd.h>

#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "eventlog/postgres_sink.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/status_macros.h"

namespace {

absl::Status InsertInvoice(sqlite3* database, const eventlog::Record& record) {
  if (record.value == "bad") return absl::InvalidArgumentError("no such item");
  const std::string insert = "INSERT INTO invoices(item) VALUES ('" + *record.value + "')";
  const int code = sqlite3_exec(database, insert.c_str(), nullptr, nullptr, nullptr);
  return code == SQLITE_OK ? absl::OkStatus() : absl::InternalError(sqlite3_errmsg(database));
}

std::unique_ptr<eventlog::SinkTask> NewInbox(const std::string& database, const std::string& name) {
  if (!database.starts_with("postgresql:")) {
    return eventlog::SqliteInbox({database, name, InsertInvoice});
  }
  return eventlog::PostgresSink(
      {database, name, "INSERT INTO invoices(item) SELECT convert_from(raw, 'UTF8') FROM records"});
}

absl::Status RunInbox(const std::vector<std::string>& arguments) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log,
                            eventlog::Log::Open({.directory = arguments[0], .shared = true}));
  const std::string& name = arguments[2];
  const eventlog::ConnectorOptions options = {.name = name,
                                              .topics = {arguments.begin() + 3, arguments.end()},
                                              .dead_letter_topic = name + ".dead-letters",
                                              .retry_backoff = absl::Milliseconds(50),
                                              .standby = true};
  EVENTLOG_ASSIGN_OR_RETURN(const auto inbox,
                            eventlog::Connector::Start(log, NewInbox(arguments[1], name), options));
  while (true) pause();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 4) std::cerr << RunInbox({argv + 1, argv + argc}) << "\n";
  return 1;
}
