// A connection to an SQLite database that several processes use.
#pragma once

#include <sqlite3.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace eventlog::test::modes {

class SharedDatabase {
 public:
  explicit SharedDatabase(std::string path) : path_(std::move(path)) {
    sqlite3_open(path_.c_str(), &connection_);
  }
  ~SharedDatabase() { sqlite3_close(connection_); }
  SharedDatabase(const SharedDatabase&) = delete;
  SharedDatabase& operator=(const SharedDatabase&) = delete;

  const std::string& path() const { return path_; }
  sqlite3* connection() const { return connection_; }

  absl::Status Configure() {
    return Execute("PRAGMA synchronous = NORMAL; PRAGMA journal_mode = WAL");
  }
  // Adds the first column of each row to `values`. Fails while another process writes.
  absl::Status Execute(const std::string& sql, std::vector<std::string>* values = nullptr) {
    const auto add = [](void* to, int /*columns*/, char** row, char** /*names*/) {
      if (to != nullptr) static_cast<std::vector<std::string>*>(to)->emplace_back(row[0]);
      return 0;
    };
    if (sqlite3_exec(connection_, sql.c_str(), add, values, nullptr) == SQLITE_OK) {
      return absl::OkStatus();
    }
    const absl::Status error = absl::UnavailableError(sqlite3_errmsg(connection_));
    sqlite3_exec(connection_, "ROLLBACK", nullptr, nullptr, nullptr);
    return error;
  }

 private:
  const std::string path_;
  sqlite3* connection_ = nullptr;
};

}  // namespace eventlog::test::modes
