// An event store in SQLite (WAL, synchronous=FULL), with the indexes that EventStore has: by stream
// and version, by type, by tag and by command ID.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include "absl/functional/function_ref.h"
#include "eventlog/event_store.h"
#include "peers/sqlite_connection.h"

namespace eventlog::bench {

// One connection. Not thread-safe.
class SqliteEventStore {
 public:
  using Visit = absl::FunctionRef<void(int64_t position, std::string_view stream,
                                       std::string_view type, std::string_view data)>;

  explicit SqliteEventStore(const std::string& directory);

  void Run(const char* sql) const { db_.Run(sql); }
  void SetMapped(bool mapped) const { db_.SetMapped(mapped); }
  // `version` counts the stream's events. An empty `command_id` is stored as NULL.
  void Insert(const NewEvent& event, int64_t version, std::string_view command_id);
  bool HasCommand(std::string_view id);
  // These return the number of events.
  int64_t ReadStream(std::string_view stream, Visit visit);
  int64_t ReadPage(int64_t after, Visit visit);

 private:
  // Returns the cached statement, with these parameters.
  sqlite3_stmt* Bind(const char* sql,
                     std::initializer_list<std::variant<int64_t, std::string_view>> values);
  int64_t VisitRows(sqlite3_stmt* statement, Visit visit);

  SqliteConnection db_;
  std::map<const char*, sqlite3_stmt*> statements_;
};

}  // namespace eventlog::bench
