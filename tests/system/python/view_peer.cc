// The C++ side of contract_view.py: runs a projection of the store `bank` into SQLite. The data of
// each event is an SQL statement, which the handler executes.
//
//   view_peer DIRECTORY DATABASE NAME VERSION [reset] [pages] [drop] [TYPE...]
//
// It answers each line of its input with a line, and closes the projection at the end of the input.
#include <sqlite3.h>

#include <atomic>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "eventlog/projection.h"
#include "eventlog/sqlite_view.h"
#include "eventlog/status_macros.h"

namespace {

using eventlog::EventView;
using eventlog::WriteBatch;

std::string TextOf(const absl::Status& status) {
  if (status.ok()) return "OK";
  return std::string(eventlog::ErrorReasonName(eventlog::ReasonOf(status))) + " " +
         std::string(status.message());
}

class Handlers {
 public:
  explicit Handlers(sqlite3* database) : database_(database) {}

  absl::Status Execute(const std::string& sql) const {
    const bool ok = sqlite3_exec(database_, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
    return ok ? absl::OkStatus() : absl::InternalError(sqlite3_errmsg(database_));
  }
  absl::Status Apply(absl::Span<const EventView> events) {
    ++calls_;
    for (const EventView& event : events) {
      EVENTLOG_RETURN_IF_ERROR(Execute(std::string(event.data())));
      if (event.data().ends_with("-- reject")) return absl::InvalidArgumentError("never");
    }
    return absl::OkStatus();
  }
  int calls() const { return calls_; }

 private:
  sqlite3* const database_;
  std::atomic<int> calls_ = 0;
};

eventlog::ProjectionOptions OptionsOf(const std::string& name, int32_t version,
                                      std::vector<std::string> words, Handlers* handlers) {
  eventlog::ProjectionOptions options = {.name = name,
                                         .on_rejection = eventlog::OnRejection::kSkip,
                                         .dead_letter_topic = name + ".dead-letters",
                                         .retry_backoff = absl::Milliseconds(20),
                                         .standby = true,
                                         .version = version};
  if (std::erase(words, "reset") > 0) {
    options.reset = [=](WriteBatch&) { return handlers->Execute("DELETE FROM " + name); };
  }
  options.erase = [=](const eventlog::Erasure& erasure, WriteBatch&) {
    return handlers->Execute("DELETE FROM " + name + " WHERE n = '" + erasure.stream + "-secret'");
  };
  if (std::erase(words, "pages") > 0) {
    options.apply_page = [=](auto events, WriteBatch&) { return handlers->Apply(events); };
  } else {
    options.apply = [=](const EventView& event, WriteBatch&) {
      return handlers->Apply({&event, 1});
    };
  }
  options.query = {{.types = std::move(words)}};
  return options;
}

absl::Status Run(const std::vector<std::string>& arguments) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log,
                            eventlog::Log::Open({.directory = arguments[1], .shared = true}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, eventlog::EventStore::Open(log, "bank"));
  sqlite3* connection = nullptr;
  sqlite3_open(arguments[2].c_str(), &connection);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> closer(connection, sqlite3_close);
  sqlite3_busy_timeout(connection, 60'000);
  Handlers handlers(connection);
  EVENTLOG_RETURN_IF_ERROR(
      handlers.Execute("PRAGMA foreign_keys = ON; PRAGMA secure_delete = OFF"));
  const auto database = eventlog::SqliteView(connection);
  if (arguments.back() == "drop") return store.DropView(arguments[3], database.get());
  auto options = OptionsOf(arguments[3], std::stoi(arguments[4]),
                           {arguments.begin() + 5, arguments.end()}, &handlers);
  options.database = database;
  EVENTLOG_ASSIGN_OR_RETURN(auto projection, eventlog::Projection::Start(store, options));
  std::cout << "OK" << std::endl;
  for (std::string request; std::getline(std::cin, request);) {
    std::cout << (request == "calls" ? std::to_string(handlers.calls())
                                     : TextOf(projection.CatchUp(absl::Minutes(1))))
              << std::endl;
  }
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc > 5 ? Run({argv, argv + argc}) : absl::InvalidArgumentError("too few arguments");
  std::cout << TextOf(status) << std::endl;
  return status.ok() ? 0 : 1;
}
