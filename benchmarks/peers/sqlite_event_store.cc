#include "peers/sqlite_event_store.h"

#include <sqlite3.h>

namespace eventlog::bench {

SqliteEventStore::SqliteEventStore(const std::string& directory)
    : db_(directory + "/events.db", Commits::kDisk, SqliteConnection::Locking::kNormal) {
  Run(R"(
    CREATE TABLE IF NOT EXISTS events (
      position INTEGER PRIMARY KEY, stream TEXT, version INTEGER, type TEXT, data BLOB,
      timestamp INTEGER DEFAULT (unixepoch()), command TEXT, UNIQUE (stream, version));
    CREATE INDEX IF NOT EXISTS by_type ON events (type);
    CREATE UNIQUE INDEX IF NOT EXISTS by_command ON events (command) WHERE command IS NOT NULL;
    CREATE TABLE IF NOT EXISTS tags (
      tag TEXT, position INTEGER, PRIMARY KEY (tag, position)) WITHOUT ROWID)");
}

sqlite3_stmt* SqliteEventStore::Bind(
    const char* sql, std::initializer_list<std::variant<int64_t, std::string_view>> values) {
  sqlite3_stmt*& statement = statements_[sql];
  if (statement == nullptr) statement = db_.Prepare(sql);
  sqlite3_reset(statement);
  int number = 0;
  for (const auto& value : values) {
    if (const auto* const text = std::get_if<std::string_view>(&value)) {
      sqlite3_bind_text64(statement, ++number, text->data(), text->size(), SQLITE_STATIC,
                          SQLITE_UTF8);
    } else {
      sqlite3_bind_int64(statement, ++number, std::get<int64_t>(value));
    }
  }
  return statement;
}

void SqliteEventStore::Insert(const NewEvent& event, int64_t version, std::string_view command_id) {
  db_.Step(
      Bind("INSERT INTO events (stream, version, type, data, command) "
           "VALUES (?, ?, ?, ?, nullif(?, ''))",
           {event.stream, version, event.type, event.data, command_id}));
  for (const std::string& tag : event.tags) {
    db_.Step(Bind("INSERT INTO tags VALUES (?, last_insert_rowid())", {tag}));
  }
}

bool SqliteEventStore::HasCommand(std::string_view id) {
  sqlite3_stmt* const select = Bind("SELECT position FROM events WHERE command = ?", {id});
  const bool found = db_.Step(select);
  sqlite3_reset(select);
  return found;
}

int64_t SqliteEventStore::VisitRows(sqlite3_stmt* statement, Visit visit) {
  const auto text = [statement](int column) {
    const auto* const bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
    return std::string_view(bytes,
                            static_cast<std::size_t>(sqlite3_column_bytes(statement, column)));
  };
  int64_t rows = 0;
  for (; db_.Step(statement); ++rows)
    visit(sqlite3_column_int64(statement, 0), text(1), text(2), text(3));
  return rows;
}

int64_t SqliteEventStore::ReadStream(std::string_view stream, Visit visit) {
  return VisitRows(
      Bind("SELECT position, stream, type, data FROM events WHERE stream = ? ORDER BY version",
           {stream}),
      visit);
}

int64_t SqliteEventStore::ReadPage(int64_t after, Visit visit) {
  return VisitRows(Bind("SELECT position, stream, type, data FROM events WHERE position > ? "
                        "ORDER BY position LIMIT 1000",
                        {after}),
                   visit);
}

}  // namespace eventlog::bench
