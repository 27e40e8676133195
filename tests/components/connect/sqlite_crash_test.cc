// Tests of the SQLite outbox when the application is killed or the machine loses power.
#include <signal.h>
#include <sqlite3.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <map>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/sqlite_outbox.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

sqlite3* OpenDatabase(const std::string& path) {
  sqlite3* database = nullptr;
  sqlite3_open(path.c_str(), &database);
  sqlite3_busy_timeout(database, 20'000);
  return database;
}

bool Do(sqlite3* database, const std::string& sql) {
  return sqlite3_exec(database, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
}

// Returns the first column of the query's rows, in order.
std::vector<std::string> Column(sqlite3* database, const std::string& sql) {
  std::vector<std::string> values;
  const auto add = [](void* to, int, char** row, char**) {
    static_cast<std::vector<std::string>*>(to)->emplace_back(row[0]);
    return 0;
  };
  REQUIRE(sqlite3_exec(database, sql.c_str(), add, &values, nullptr) == SQLITE_OK);
  return values;
}

// Each transaction increments a counter, records the value, and appends it to the outbox. Some are
// rolled back.
void Count(const std::string& path, SqliteOutbox* outbox, unsigned seed,
           std::atomic<int>* commits) {
  sqlite3* const database = OpenDatabase(path);
  std::minstd_rand random(seed);
  for (;;) {
    Do(database,
       "BEGIN IMMEDIATE; UPDATE counter SET n = n + 1; "
       "INSERT INTO counted SELECT n FROM counter");
    const std::string value = std::to_string(sqlite3_last_insert_rowid(database));
    if (!outbox->Append(database, "counted", {.value = value}).ok()) _exit(1);
    const bool is_kept = random() % 8 != 0;
    if (Do(database, is_kept ? "COMMIT" : "ROLLBACK") && is_kept) ++*commits;
  }
}

TEST_CASE("each committed SQLite outbox event reaches the log exactly once despite random kills") {
  const TempDir directory;
  const std::string path = directory / "app.db";
  std::minstd_rand random(7);
  for (int round = 0; round < 25; ++round) {
    const auto life = std::chrono::milliseconds(10 + random() % 80);
    const unsigned seed = static_cast<unsigned>(random());
    const int ended = RunInChild([&] {
      sqlite3* const database = OpenDatabase(path);
      Do(database, "PRAGMA journal_mode=WAL");
      Do(database, "CREATE TABLE IF NOT EXISTS counted(n INTEGER PRIMARY KEY)");
      Do(database, "CREATE TABLE IF NOT EXISTS counter(n)");
      Do(database, "INSERT INTO counter SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM counter)");
      auto log = Log::Open({.directory = directory / "log"});
      if (!log.ok()) return 2;
      auto outbox = SqliteOutbox::Open(*log, {.database = path});
      if (!outbox.ok()) return 3;
      std::atomic<int> commits = 0;
      for (unsigned i = 0; i < 3; ++i) {
        std::thread(Count, path, &*outbox, seed + i, &commits).detach();
      }
      // The early rounds may be killed before their first commit.
      while (commits < round / 2) std::this_thread::sleep_for(std::chrono::milliseconds(1));
      std::this_thread::sleep_for(life);
      return kill(getpid(), SIGKILL);
    });
    REQUIRE(ended == kDiedOfSignal);
  }
  Log log = *Log::Open({.directory = directory / "log"});
  auto outbox = Must(SqliteOutbox::Open(log, {.database = path}));
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(60)) == absl::OkStatus());
  sqlite3* const database = OpenDatabase(path);
  const auto counted = Column(database, "SELECT n FROM counted ORDER BY n");
  sqlite3_close(database);
  CHECK(counted.size() > 100);
  CHECK(ReadTopic(&log, "counted") == counted);
}

// --- power loss

// The fsynced size of each -wal file, across all connections.
std::map<std::string, sqlite3_int64>* synced = nullptr;
std::map<sqlite3_file*, std::string> names;
sqlite3_io_methods watched;
const sqlite3_io_methods* real_methods = nullptr;

int Sync(sqlite3_file* file, int flags) {
  sqlite3_int64 size = 0;
  real_methods->xFileSize(file, &size);
  (*synced)[names[file]] = size;
  return real_methods->xSync(file, flags);
}

int OpenWatched(sqlite3_vfs* /*vfs*/, const char* name, sqlite3_file* file, int flags, int* out) {
  sqlite3_vfs* const real = sqlite3_vfs_find("unix");
  const int result = real->xOpen(real, name, file, flags, out);
  if (result != SQLITE_OK || (flags & SQLITE_OPEN_WAL) == 0) return result;
  real_methods = file->pMethods;
  watched = *real_methods;
  watched.xSync = Sync;
  file->pMethods = &watched;
  names[file] = name;
  return result;
}

TEST_CASE("the log has no event of a SQLite transaction that is lost on power loss") {
  std::map<std::string, sqlite3_int64> sizes;
  synced = &sizes;
  sqlite3_vfs vfs = *sqlite3_vfs_find("unix");
  vfs.zName = "watched";
  vfs.xOpen = OpenWatched;
  REQUIRE(sqlite3_vfs_register(&vfs, /*makeDflt=*/1) == SQLITE_OK);

  const TempDir directory;
  const std::string path = directory / "app.db";
  const std::string after = directory / "after.db";
  Log log = *Log::Open({.memory = true});
  sqlite3* const database = OpenDatabase(path);
  REQUIRE(Do(database, "PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL"));
  REQUIRE(Do(database, "PRAGMA wal_autocheckpoint=0; CREATE TABLE counted(n INTEGER PRIMARY KEY)"));
  {
    auto outbox = Must(SqliteOutbox::Open(log, {.database = path}));
    for (int i = 0; i < 300; ++i) {
      REQUIRE(Do(database, "BEGIN IMMEDIATE; INSERT INTO counted VALUES(NULL)"));
      const std::string value = std::to_string(sqlite3_last_insert_rowid(database));
      REQUIRE(outbox.Append(database, "counted", {.value = value}).ok());
      REQUIRE(Do(database, "COMMIT"));
      if (i == 200) REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
    }
  }
  std::filesystem::copy_file(path, after);
  std::filesystem::copy_file(path + "-wal", after + "-wal");
  std::filesystem::resize_file(after + "-wal", static_cast<std::uintmax_t>(sizes[path + "-wal"]));
  sqlite3_close(database);

  {
    auto outbox = Must(SqliteOutbox::Open(log, {.database = after}));
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
    sqlite3* const left = OpenDatabase(after);
    const auto counted = Column(left, "SELECT n FROM counted ORDER BY n");
    sqlite3_close(left);
    CHECK(counted.size() >= 201);
    CHECK(ReadTopic(&log, "counted") == counted);
  }
  sqlite3_vfs_register(sqlite3_vfs_find("unix"), /*makeDflt=*/1);
  sqlite3_vfs_unregister(&vfs);
}

}  // namespace
}  // namespace eventlog::test
