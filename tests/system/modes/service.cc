#include "system/modes/service.h"

#include "eventlog/sqlite_view.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::test::modes {

absl::Status ServiceDatabase::CreateViews() {
  EVENTLOG_RETURN_IF_ERROR(Configure());
  for (const char* name : kViewNames) {
    EVENTLOG_RETURN_IF_ERROR(Execute(fmt::format("CREATE TABLE {}(line)", name)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> ServiceDatabase::RowsOf(std::size_t view) {
  std::vector<std::string> rows;
  EVENTLOG_RETURN_IF_ERROR(
      Execute(fmt::format("SELECT line FROM {} ORDER BY rowid", kViewNames[view]), &rows));
  return rows;
}

absl::Status ServiceDatabase::CopyFrom(const ServiceDatabase& source) {
  sqlite3_backup* const copy =
      sqlite3_backup_init(connection(), "main", source.connection(), "main");
  const bool is_done = sqlite3_backup_step(copy, -1) == SQLITE_DONE;
  sqlite3_backup_finish(copy);
  return is_done ? absl::OkStatus() : absl::InternalError("cannot copy " + source.path());
}

ProjectionOptions HandlersOf(std::size_t view, const ViewCode& code, ServiceDatabase* database) {
  const auto apply = [=](const EventView& event, WriteBatch& /*batch*/) {
    return database->Execute(fmt::format("INSERT INTO {} VALUES ('{} {} by version {}')",
                                         kViewNames[view], event.position(), event.type(),
                                         code.version));
  };
  return {.query = {{.types = code.types}},
          .apply = apply,
          .retry_backoff = absl::Milliseconds(5),
          .max_poll_events = 16};
}

absl::StatusOr<std::unique_ptr<ServiceWorker>> ServiceWorker::Start(const std::string& directory,
                                                                    const std::string& database,
                                                                    const ServiceRelease& release) {
  auto worker = std::make_unique<ServiceWorker>();
  EVENTLOG_ASSIGN_OR_RETURN(worker->log_, Log::Open({.directory = directory, .shared = true}));
  EVENTLOG_ASSIGN_OR_RETURN(const EventStore store, EventStore::Open(worker->log_, "shop"));
  for (std::size_t view = 0; view < kViewNames.size(); ++view) {
    ServiceDatabase* const connection =
        worker->connections_.emplace_back(std::make_unique<ServiceDatabase>(database)).get();
    ProjectionOptions options = HandlersOf(view, release[view], connection);
    options.name = kViewNames[view];
    options.database = SqliteView(connection->connection());
    options.standby = true;
    options.version = release[view].version;
    options.reset = [=](WriteBatch& /*batch*/) {
      return connection->Execute(fmt::format("DELETE FROM {}", kViewNames[view]));
    };
    EVENTLOG_ASSIGN_OR_RETURN(worker->views_.emplace_back(), Projection::Start(store, options));
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      worker->outbox_,
      SqliteOutbox::Open(
          worker->log_,
          {.database = database, .name = kRelayName, .standby = true, .delete_relayed = true}));
  return worker;
}

}  // namespace eventlog::test::modes
