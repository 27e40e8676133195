// Tests of the SQLite outbox with an application that is unaware of the relay.
#include "eventlog/sqlite_outbox.h"

#include <sqlite3.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "components/replication/machines.h"
#include "connect/sqlite/commit_watch.h"
#include "connect/sqlite/write_lock.h"
#include "eventlog/eventlog.h"
#include "eventlog/health.h"
#include "eventlog/lineage.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/sqlite_view.h"
#include "support/catch.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Strings = std::vector<std::string>;

// The application's connection, without a busy timeout.
class Host {
 public:
  explicit Host(const std::string& path, const std::string& first = "") {
    REQUIRE(sqlite3_open(path.c_str(), &database_) == SQLITE_OK);
    Do(first);
    Do("PRAGMA journal_mode=WAL");
    Do("PRAGMA synchronous=NORMAL");
  }
  ~Host() { sqlite3_close(database_); }
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  sqlite3* get() const { return database_; }
  void Do(const std::string& sql) const {
    INFO(sql);
    const int result = sqlite3_exec(database_, sql.c_str(), nullptr, nullptr, nullptr);
    INFO(sqlite3_errmsg(database_));
    REQUIRE(result == SQLITE_OK);
  }
  // Returns the first column of the last row.
  std::string Get(const std::string& sql) const {
    std::string text;
    const auto keep = [](void* to, int, char** values, char**) {
      *static_cast<std::string*>(to) = values[0];
      return 0;
    };
    REQUIRE(sqlite3_exec(database_, sql.c_str(), keep, &text, nullptr) == SQLITE_OK);
    return text;
  }

 private:
  sqlite3* database_ = nullptr;
};

struct World {
  SqliteOutbox Open() { return Must(SqliteOutbox::Open(log, {.database = path})); }

  TempDir directory;
  std::string path = directory / "app.db";
  Host host{path};
  Log log = *Log::Open({.memory = true});
};

TEST_CASE("SQLite outbox events reach the log when their transaction commits") {
  World world;
  world.host.Do("CREATE TABLE stock(item PRIMARY KEY, count)");
  SqliteOutbox outbox = world.Open();
  world.host.Do("BEGIN; INSERT INTO stock VALUES('lamp', 7)");
  const sqlite3_int64 own = sqlite3_last_insert_rowid(world.host.get());
  REQUIRE(outbox.Append(world.host.get(), "sales", {.key = "lamp", .value = "1"}).ok());
  CHECK(sqlite3_last_insert_rowid(world.host.get()) == own);
  CHECK(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(world.log.ListTopics()->empty());
  world.host.Do("COMMIT; BEGIN");
  REQUIRE(outbox.Append(world.host.get(), "sales", {.key = "lamp", .value = "no"}).ok());
  world.host.Do("ROLLBACK");
  REQUIRE(outbox.Append(world.host.get(), "sales", {.value = "2"}).ok());
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "sales") == Strings{"1", "2"});
}

TEST_CASE("the SQLite outbox preserves all fields of appended records and of SQL inserts") {
  World world;
  SqliteOutbox outbox = world.Open();
  const std::string bytes("\0\xff", 2);
  REQUIRE(outbox
              .Append(world.host.get(), "t",
                      {.key = bytes,
                       .headers = {{"a", bytes}, {"a", nullptr}, {"", ""}},
                       .timestamp = absl::FromUnixMillis(1234)})
              .ok());
  world.host.Do(R"(INSERT INTO eventlog_outbox(topic, value, headers, timestamp)
                   VALUES('t', 42, '{"type":"paid","none":null}', 5))");
  world.host.Do("INSERT INTO eventlog_outbox(topic, key) VALUES('t', 'k')");
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  auto consumer = world.log.NewConsumer({.topics = {"t"}});
  const ConsumerRecords records = MustPoll(*consumer);
  REQUIRE(records.size() == 3);
  CHECK(records[0].key() == bytes);
  CHECK(records[0].is_tombstone());
  CHECK(records[0].timestamp() == absl::FromUnixMillis(1234));
  REQUIRE(records[0].headers().size() == 3);
  CHECK((*records[0].headers().begin()).value.view() == bytes);
  CHECK(records[0].headers().Last("a") == "");
  CHECK_FALSE(records[1].has_key());
  CHECK(records[1].value() == "42");
  CHECK(records[1].headers().Last("type") == "paid");
  CHECK(records[1].headers().size() == 2);
  CHECK(absl::Now() - records[2].timestamp() < absl::Hours(1));
}

TEST_CASE("the SQLite outbox rejects rows that the log would reject") {
  World world;
  SqliteOutbox outbox = world.Open();
  const auto append = [&](std::string_view topic, const ProducerRecord& record) {
    return ReasonOf(outbox.Append(world.host.get(), topic, record));
  };
  CHECK(append("a/b", {}) == ErrorReason::kInvalidTopicName);
  CHECK(append("t", {.value = std::string(2 << 20, 'x')}) == ErrorReason::kRecordTooLarge);
  CHECK(append("t", {.partition = 0}) == ErrorReason::kInvalidOption);
  for (const char* const row :
       {"topic) VALUES('a/b'", "topic) VALUES('__x'", "topic) VALUES('..'",
        "topic, headers) VALUES('t', '[1]'", "topic, headers) VALUES('t', 'no json'",
        "topic, timestamp) VALUES('t', -1", "topic, timestamp) VALUES('t', CURRENT_TIMESTAMP",
        "topic, timestamp) VALUES('t', 1797933600123456"}) {
    const std::string sql = std::string("INSERT INTO eventlog_outbox(") + row + ")";
    INFO(sql);
    CHECK(sqlite3_exec(world.host.get(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK);
  }
}

TEST_CASE("DeleteRelayed deletes all relayed rows except the last") {
  World world;
  SqliteOutbox outbox = world.Open();
  for (int i = 0; i < 5; ++i) REQUIRE(outbox.Append(world.host.get(), "t", {.value = "v"}).ok());
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  REQUIRE(outbox.DeleteRelayed(world.host.get()).ok());
  sqlite3_stmt* count = nullptr;
  sqlite3_prepare_v2(world.host.get(), "SELECT count(*) FROM eventlog_outbox", -1, &count, nullptr);
  REQUIRE(sqlite3_step(count) == SQLITE_ROW);
  CHECK(sqlite3_column_int(count, 0) == 1);
  sqlite3_finalize(count);
}

TEST_CASE("new events are not lost after the SQLite database is restored from a backup") {
  World world;
  {
    SqliteOutbox outbox = world.Open();
    REQUIRE(outbox.Append(world.host.get(), "t", {.value = "1"}).ok());
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
    world.host.Do("VACUUM INTO '" + world.directory / "backup.db" + "'");
    REQUIRE(outbox.Append(world.host.get(), "t", {.value = "2"}).ok());
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  }
  const std::string path = world.directory / "backup.db";
  const Host host(path);
  const bool inserts = GENERATE(true, false);  // if true, an ID is reused
  if (inserts) host.Do("INSERT INTO eventlog_outbox(topic, value) VALUES('t', '3')");
  const auto refused = SqliteOutbox::Open(world.log, {.database = path});
  CHECK(absl::IsFailedPrecondition(refused.status()));
  CHECK_THAT(std::string(refused.status().message()), Contains("the database is older"));
  CHECK_THAT(std::string(refused.status().message()), Contains("eventlog connector adopt"));
  const bool adopts = GENERATE(true, false);
  REQUIRE((adopts ? AdoptTable(world.log, "sqlite-outbox") : world.log.DeleteGroup("sqlite-outbox"))
              .ok());
  auto outbox = Must(SqliteOutbox::Open(world.log, {.database = path}));
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "t") ==
        (inserts ? Strings{"1", "2", "1", "3"} : Strings{"1", "2", "1"}));
}

// Waits until the outbox's error contains `words`.
void AwaitError(SqliteOutbox& outbox, const std::string& words) {
  std::string error;
  for (int i = 0; i < 2'000 && error.find(words) == std::string::npos; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    error = outbox.connector().Describe().error.ToString();
  }
  CHECK_THAT(error, Contains(words));
}

TEST_CASE("the SQLite outbox reads the new database when the file at its path is replaced") {
  const TempDir directory;
  for (const char* const release : {"1", "2"}) {
    std::filesystem::create_directory(directory / release);
    const Host host(directory / release + "/app.db");
  }
  const std::string current = directory / "current";
  std::filesystem::create_symlink("1", current);
  const std::string path = current + "/app.db";
  Log log = *Log::Open({.memory = true});
  auto outbox = Must(SqliteOutbox::Open(log, {.database = path}));
  const auto take = [&](const std::string& event) {
    Host(path).Do("INSERT INTO eventlog_outbox(topic, value) VALUES('t', '" + event + "')");
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  };
  // Switch the database while the log has no events yet.
  std::filesystem::remove(current);
  std::filesystem::create_symlink("2", current);
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  take("a");
  // Replace the database with a copy that is as new as the log.
  Host(path).Do("VACUUM INTO '" + directory / "copy.db" + "'");
  Host(directory / "copy.db").Do("SELECT 1");
  std::filesystem::rename(directory / "copy.db", path);
  take("b");
  CHECK(ReadTopic(&log, "t") == Strings{"a", "b"});
  // Replace it with an empty database.
  const Host empty(directory / "empty.db");
  std::filesystem::rename(directory / "empty.db", path);
  // SQLite would apply the old database's WAL, which exists if "b" was not checkpointed.
  for (const char* suffix : {"-shm", "-wal"}) std::filesystem::remove(path + suffix);
  AwaitError(outbox, "the table eventlog_outbox is missing");
  std::filesystem::remove(path);
  AwaitError(outbox, "cannot open the database");
}

TEST_CASE("the SQLite outbox continues after a backup is copied over its database") {
  const TempDir directory;
  const std::string path = directory / "app.db";
  // Use a child process, because connections within one process share the database's auxiliary
  // files.
  std::array<int, 2> told = {};
  REQUIRE(pipe(told.data()) == 0);
  const pid_t other = fork();
  REQUIRE(other >= 0);
  if (other == 0) {
    char word = 0;
    sqlite3* database = nullptr;
    close(told[1]);
    if (read(told[0], &word, 1) != 1) _exit(SQLITE_ABORT);
    if (sqlite3_open(path.c_str(), &database) != SQLITE_OK) _exit(SQLITE_CANTOPEN);
    sqlite3_busy_timeout(database, 30'000);  // the relay may be rebuilding the -shm file
    _exit(sqlite3_exec(database, "INSERT INTO eventlog_outbox(topic, value) VALUES('t', 'b')",
                       nullptr, nullptr, nullptr));
  }
  Log log = *Log::Open({.memory = true});
  SqliteOutbox outbox;
  {
    const Host host(path);
    outbox = *SqliteOutbox::Open(log, {.database = path});
    host.Do("INSERT INTO eventlog_outbox(topic, value) VALUES('t', 'a')");
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
    host.Do("PRAGMA wal_checkpoint(TRUNCATE)");
  }
  std::filesystem::copy_file(path, directory / "backup.db");
  std::filesystem::remove(path + "-wal");
  SECTION("at once") {}
  SECTION("after the relay has reopened the database with the old -shm file") {
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  }
  std::filesystem::remove(path + "-shm");
  std::filesystem::copy_file(directory / "backup.db", path,
                             std::filesystem::copy_options::overwrite_existing);
  REQUIRE(write(told[1], "!", 1) == 1);
  int ended = 0;
  REQUIRE(waitpid(other, &ended, 0) == other);
  REQUIRE(WIFEXITED(ended));
  REQUIRE(WEXITSTATUS(ended) == SQLITE_OK);
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&log, "t") == Strings{"a", "b"});
}

TEST_CASE("the SQLite outbox continues if its relayed rows are deleted while it is open") {
  World world;
  SqliteOutbox outbox = world.Open();
  for (int i = 0; i < 2; ++i) {
    world.host.Do("DELETE FROM eventlog_outbox; INSERT INTO eventlog_outbox(topic) VALUES('t')");
    REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  }
  CHECK(ReadTopic(&world.log, "t").size() == 2);
}

TEST_CASE("text timestamps in older SQLite outbox tables are parsed") {
  World world;
  world.host.Do(R"(CREATE TABLE eventlog_outbox(
    id INTEGER PRIMARY KEY AUTOINCREMENT, topic TEXT NOT NULL, key, value, headers,
    timestamp INTEGER NOT NULL CHECK (timestamp >= 0), token BLOB DEFAULT (randomblob(8))))");
  for (const char* const time :
       {"'2026-12-22 10:00:00'", "'2026-12-22T11:00:00.123+01:00'", "1797933600123.9",
        "'22.12.2026 10:00'", "'1969-12-22 10:00:00'"}) {
    world.host.Do(std::string("INSERT INTO eventlog_outbox(topic, timestamp) VALUES('t', ") + time +
                  ")");
  }
  SqliteOutbox outbox = world.Open();
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  auto consumer = world.log.NewConsumer({.topics = {"t"}});
  const ConsumerRecords records = MustPoll(*consumer);
  REQUIRE(records.size() == 5);
  CHECK(records[0].timestamp() == absl::FromUnixMillis(1'797'933'600'000));
  CHECK(records[1].timestamp() == absl::FromUnixMillis(1'797'933'600'123));
  CHECK(records[2].timestamp() == absl::FromUnixMillis(1'797'933'600'123));
  for (std::size_t i = 3; i < 5; ++i) {
    CHECK(absl::Now() - records[i].timestamp() < absl::Hours(1));
  }
}

TEST_CASE("text from a UTF-16 database is stored in the log as UTF-8") {
  const TempDir directory;
  const std::string path = directory / "app.db";
  const Host host(path, "PRAGMA encoding='UTF-16'");
  Log log = *Log::Open({.memory = true});
  auto outbox = Must(SqliteOutbox::Open(log, {.database = path}));
  host.Do(R"(INSERT INTO eventlog_outbox(topic, key, value, headers)
             VALUES('t', 'ä', 'paid €', '{"type":"ö"}'))");
  host.Do("INSERT INTO eventlog_outbox(topic, key, value) VALUES('t', x'00ff', 42)");
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  auto consumer = log.NewConsumer({.topics = {"t"}});
  const ConsumerRecords records = MustPoll(*consumer);
  REQUIRE(records.size() == 2);
  CHECK(records[0].key() == "ä");
  CHECK(records[0].value() == "paid €");
  CHECK(records[0].headers().Last("type") == "ö");
  CHECK(records[1].key() == std::string("\0\xff", 2));
  CHECK(records[1].value() == "42");
}

TEST_CASE("a log in memory discards the SQLite rows of its predecessor",
          "[not-guest][not-leader]") {
  World world;
  SqliteOutbox first = world.Open();
  for (const char* value : {"a", "b"}) {
    REQUIRE(first.Append(world.host.get(), "t", {.value = value}).ok());
    REQUIRE(first.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  }
  const bool is_closed = GENERATE(true, false);
  if (is_closed) REQUIRE(first.Close().ok());
  Log log = *Log::Open({.memory = true});
  SqliteOutbox second = SqliteOutbox::Open(log, {.database = world.path}).value();
  REQUIRE(second.Append(world.host.get(), "t", {.value = "c"}).ok());
  if (!is_closed) AwaitError(first, "belongs to");
  REQUIRE(second.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&log, "t") == Strings{"c"});
}

TEST_CASE("an SQLite outbox without a relay appends, and leaves the table to another log") {
  World world;
  Log other = *Log::Open({.directory = world.directory / "other"});
  SqliteOutbox host = SqliteOutbox::Open(other, {.database = world.path, .relay = false}).value();
  REQUIRE(host.Append(world.host.get(), "t", {.value = "a"}).ok());
  CHECK(host.connector().Describe().state == ConnectorDescription::State::kClosed);
  SqliteOutbox outbox = world.Open();
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "t") == Strings{"a"});
  CHECK(other.ListTopics()->empty());
}

TEST_CASE("a promoted replica continues the SQLite outbox of its leader") {
  World world;
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  SqliteOutbox active = SqliteOutbox::Open(leader.log(), {.database = world.path}).value();
  SqliteOutbox idle = SqliteOutbox::Open(follower.log(), {.database = world.path}).value();
  for (const char* value : {"a", "b"}) {
    REQUIRE(active.Append(world.host.get(), "t", {.value = value}).ok());
    REQUIRE(active.connector().CatchUp(absl::Seconds(1)) == absl::OkStatus());
  }
  machines.Run(leader, absl::Seconds(5));
  leader = Replica();
  REQUIRE(follower.Promote().ok());
  REQUIRE(idle.Append(world.host.get(), "t", {.value = "c"}).ok());
  REQUIRE(idle.connector().CatchUp(absl::Seconds(5)) == absl::OkStatus());
  CHECK(ReadTopic(&follower.log(), "t") == Strings{"a", "b", "c"});
}

TEST_CASE("without a dead-letter topic, the health of an outbox names its rejected row") {
  World world;
  world.host.Do(SqliteOutboxSchema() + R"(INSERT INTO eventlog_outbox(topic, value)
      VALUES ('t', 'good'), ('t', zeroblob(2000000)))");
  SqliteOutbox outbox = world.Open();
  std::vector<FailingRecord> records;
  for (int i = 0; i < 2'000 && records.empty(); ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    const auto described = DescribeHealth(world.log).value();
    for (const auto& health : described) records = health.report.records;
  }
  REQUIRE(records.size() == 1);
  CHECK(records[0].partition == -1);
  CHECK(records[0].offset == 2);
}

TEST_CASE("the relay never causes SQLITE_BUSY in an application without a busy timeout") {
  World world;
  SqliteOutbox outbox = world.Open();
  world.host.Do("CREATE TABLE big(bytes)");
  for (int i = 0; i < 2000; ++i) {
    world.host.Do("BEGIN IMMEDIATE; INSERT INTO big VALUES(zeroblob(5000))");
    REQUIRE(outbox.Append(world.host.get(), "t", {.value = std::to_string(i)}).ok());
    world.host.Do("COMMIT");
  }
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(60)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "t").size() == 2000);
}

TEST_CASE("a reader that avoids the write lock fails no writer, and still repairs the WAL index") {
  const TempDir directory;
  const Host writer(directory / "shop.db");
  writer.Do("PRAGMA synchronous=OFF; CREATE TABLE counter(n); INSERT INTO counter VALUES (0)");
  const Host reader(directory / "shop.db");
  sqlite::AvoidWriteLock(reader.get());
  int failures = 0;
  {
    const std::jthread reading([&reader](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        sqlite3_exec(reader.get(), "SELECT n FROM counter", nullptr, nullptr, nullptr);
      }
    });
    for (int i = 0; i < 20'000; ++i) {
      const char* const increment = "UPDATE counter SET n = n + 1";
      failures += sqlite3_exec(writer.get(), increment, nullptr, nullptr, nullptr) != SQLITE_OK;
    }
  }
  CHECK(failures == 0);
  // As if the writer had crashed in the middle of the index's header.
  std::fstream(directory / "shop.db-shm") << "torn header";
  CHECK(reader.Get("SELECT n FROM counter") == "20000");
}

TEST_CASE("SqliteOutbox::Open rejects unsuitable databases and options") {
  World world;
  const auto open = [&](const SqliteOutboxOptions& options) {
    return SqliteOutbox::Open(world.log, options).status();
  };
  CHECK(ReasonOf(open({})) == ErrorReason::kInvalidOption);
  CHECK(absl::IsNotFound(open({.database = world.directory / "none.db"})));
  world.host.Do("PRAGMA journal_mode=DELETE");
  CHECK_THAT(std::string(open({.database = world.path}).message()),
             Contains("execute PRAGMA journal_mode=WAL"));
  world.host.Do("PRAGMA journal_mode=WAL");
  const SqliteOutbox outbox = world.Open();
  CHECK(ReasonOf(open({.database = world.path})) == ErrorReason::kGroupActive);
}

TEST_CASE("a commit by another connection wakes the relay's watch of the database") {
  World world;
  world.host.Do("PRAGMA journal_mode=WAL");
  world.host.Do("CREATE TABLE before_the_watch (a)");
  sqlite::CommitWatch watch(*internal::EventFd::Create());
  watch.Watch(world.path + "-wal");
  REQUIRE(watch.is_watching());
  // Each call doubles the interval after which Wait returns by itself, until it never does.
  for (int i = 0; i < 100; ++i) watch.Wait(absl::ZeroDuration());
  world.host.Do("CREATE TABLE after_it (a)");
  CHECK(watch.Wait(absl::InfiniteDuration()));
}

TEST_CASE("a standby SQLite outbox appends, deletes rows and takes over") {
  World world;
  const SqliteOutboxOptions options = {
      .database = world.path, .poll_interval = absl::Minutes(1), .standby = true, .add_id = true};
  SqliteOutbox active = SqliteOutbox::Open(world.log, options).value();
  SqliteOutbox standby = SqliteOutbox::Open(world.log, options).value();
  CHECK(standby.connector().Describe().state == ConnectorDescription::State::kFollowing);
  REQUIRE(world.log.OpenTopic("t").ok());
  Consumer consumer = world.log.NewConsumer({.topics = {"t"}}).value();
  for (const std::string id : {"1", "2", "3", "4"}) {
    if (id == "4") active = SqliteOutbox();
    REQUIRE(standby.Append(world.host.get(), "t", {.value = id}).ok());
    const ConsumerRecords records = MustPoll(consumer, absl::Seconds(30));
    REQUIRE(records.size() == 1);
    CHECK(records[0].headers().Last("id") ==
          world.host.Get("SELECT id || '-' || lower(hex(token)) FROM eventlog_outbox"));
    if (id != "4") REQUIRE(active.connector().CatchUp(absl::Seconds(30)).ok());
  }
  CHECK(world.host.Get("SELECT min(id) FROM eventlog_outbox") == "3");
}

TEST_CASE("an SQLite outbox does not stand by for the relay of another database") {
  World world;
  const SqliteOutbox active = world.Open();
  const std::string other = world.directory / "other.db";
  const Host host(other);
  const absl::Status opened =
      SqliteOutbox::Open(world.log, {.database = other, .standby = true}).status();
  CHECK(ReasonOf(opened) == ErrorReason::kGroupActive);
  CHECK_THAT(std::string(opened.message()), Contains("its own name"));
}

TEST_CASE("a log in memory cannot append to the SQLite outbox of a log on disk", "[once]") {
  World world;
  Log real = *Log::Open({.directory = world.directory / "log"});
  REQUIRE(SqliteOutbox::Open(real, {.database = world.path}).ok());
  CHECK(ReasonOf(SqliteOutbox::Open(world.log, {.database = world.path}).status()) ==
        ErrorReason::kWrongLog);
}

TEST_CASE("a closed SQLite outbox rejects appends, and leaves new rows to the next one") {
  World world;
  SqliteOutbox closed = world.Open();
  REQUIRE(closed.Close().ok());
  CHECK(closed.Close().ok());
  CHECK(SqliteOutbox().Close().ok());
  CHECK(closed.connector().Describe().state == ConnectorDescription::State::kClosed);
  CHECK(ReasonOf(closed.Append(world.host.get(), "t", {.value = "a"})) == ErrorReason::kClosed);
  CHECK(ReasonOf(closed.DeleteRelayed(world.host.get())) == ErrorReason::kClosed);
  world.host.Do("INSERT INTO eventlog_outbox(topic, value) VALUES ('t', 'b')");
  SqliteOutbox next = world.Open();
  REQUIRE(next.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "t") == Strings{"b"});
}

TEST_CASE("the SQLite relay sets bad rows aside, and can delete the relayed ones") {
  World world;
  world.host.Do(SqliteOutboxSchema() + R"(INSERT INTO eventlog_outbox(topic, value, headers)
      VALUES ('t', zeroblob(2000000), NULL), ('t', 'truncated', x'ff'), ('t', 'good', NULL))");
  SqliteOutbox outbox =
      SqliteOutbox::Open(
          world.log, {.database = world.path, .dead_letter_topic = "dead", .delete_relayed = true})
          .value();
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "t") == Strings{"good"});
  CHECK(ReadTopic(&world.log, "dead").size() == 2);
  REQUIRE(outbox.connector().CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(world.host.Get("SELECT count(*) FROM eventlog_outbox") == "1");
}

TEST_CASE("an SQLite view stores its checkpoint only with its transaction") {
  sqlite3* connection = nullptr;
  REQUIRE(sqlite3_open(":memory:", &connection) == SQLITE_OK);
  const std::shared_ptr<ViewDatabase> view = SqliteView(connection);
  CHECK(view->Begin("sales").value_or(0) == -1);
  CHECK(view->Commit("sales", 5'000'000'000).ok());
  CHECK(view->Begin("other").value_or(0) == -1);
  view->Rollback();
  CHECK(absl::IsAborted(view->Commit("sales", 7)));
  CHECK(view->Begin("sales").value_or(0) == 5'000'000'000);
  view->Rollback();
  sqlite3_close(connection);
}

// Interrupts one statement, on any of the connections that are opened during its lifetime.
class FailingStatement {
 public:
  // Each statement counts twice: when it is prepared, and when it is run.
  explicit FailingStatement(int number) {
    left = number;
    sqlite3_auto_extension(reinterpret_cast<void (*)()>(Install));
  }
  ~FailingStatement() {
    sqlite3_reset_auto_extension();
    left = 0;
  }
  FailingStatement(const FailingStatement&) = delete;
  FailingStatement& operator=(const FailingStatement&) = delete;

  static inline std::atomic<int> left = 0;

 private:
  static int Install(sqlite3* database, char** /*error*/, const void* /*api*/) {
    const auto prepare = [](void*, int action, const char*, const char*, const char*, const char*) {
      const bool is_statement = action != SQLITE_READ && action != SQLITE_FUNCTION;
      return is_statement && --left == 0 ? SQLITE_DENY : SQLITE_OK;
    };
    const auto run = [](unsigned, void* connection, void*, void*) {
      if (--left == 0) sqlite3_interrupt(static_cast<sqlite3*>(connection));
      return 0;
    };
    sqlite3_set_authorizer(database, prepare, nullptr);
    return sqlite3_trace_v2(database, SQLITE_TRACE_STMT, run, database);
  }
};

// Copies one row from the outbox through the log to the table `seen`. Gives up after any error.
bool RelayToInbox(World* world, bool* is_inserted) {
  const auto catches_up = [](Connector& connector) {
    while (connector.Describe().error.ok()) {
      if (connector.CatchUp(absl::Milliseconds(10)).ok()) return true;
    }
    return false;
  };
  auto outbox = SqliteOutbox::Open(world->log, {.database = world->path, .delete_relayed = true});
  if (!outbox.ok()) return false;
  if (!std::exchange(*is_inserted, true)) {
    world->host.Do(
        R"(INSERT INTO eventlog_outbox(topic, value, headers) VALUES('t', 'v', '{"h": "1"}'))");
  }
  if (!catches_up(outbox->connector())) return false;
  const auto apply = [](sqlite3* database, const Record& record) {
    const std::string sql = "INSERT INTO seen VALUES ('" + *record.value +
                            std::string(record.headers.view().Last("h").value_or("")) + "')";
    return sqlite3_exec(database, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK
               ? absl::OkStatus()
               : absl::InternalError("");
  };
  auto inbox = Connector::Start(world->log, SqliteInbox({world->path, "in", apply}),
                                {.name = "in", .topics = {"t"}});
  return inbox.ok() && catches_up(*inbox);
}

TEST_CASE("the SQLite outbox and inbox deliver a row once, whichever statement fails", "[once]") {
  int number = 0;
  for (bool has_failed = true; has_failed;) {
    World world;
    world.host.Do("CREATE TABLE seen(value); PRAGMA busy_timeout = 60000");
    bool is_inserted = false;
    {
      const FailingStatement fault(++number);
      RelayToInbox(&world, &is_inserted);
      has_failed = FailingStatement::left <= 0;
    }
    CAPTURE(number);
    REQUIRE(RelayToInbox(&world, &is_inserted));
    REQUIRE(world.host.Get("SELECT ifnull(group_concat(value), '') FROM seen") == "v1");
  }
  CHECK(number > 30);
}

}  // namespace
}  // namespace eventlog::test
