// Runs an outbox and a sink while their process, PostgreSQL, or both are killed at random times.
// Events flow from the outbox into a log, and from the log into a table of the same database.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <random>
#include <string>
#include <vector>

#include "components/postgres/fixture.h"
#include "components/postgres/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

// `truth` holds the committed events, and `received` the delivered ones. The value of an account
// shows the commit order of the transactions that changed it. Some COMMITs of the sink are slowed
// down, so that they complete after their client was killed.
constexpr char kTables[] = R"(
CREATE TABLE account(name text PRIMARY KEY, value int);
INSERT INTO account SELECT n, 0 FROM generate_series(1, 5) AS n;
CREATE TABLE truth(event text PRIMARY KEY);
CREATE TABLE received(event text, partition int, "offset" bigint);
CREATE FUNCTION dawdle() RETURNS trigger LANGUAGE plpgsql AS
  'BEGIN PERFORM pg_sleep(CASE WHEN random() < 0.2 THEN 0.1 ELSE 0 END); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER dawdle AFTER INSERT ON received DEFERRABLE INITIALLY DEFERRED
  FOR EACH ROW WHEN (NEW."offset" % 50 = 0) EXECUTE FUNCTION dawdle();
)";

pid_t Fork(const std::function<void()>& body) {
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child != 0) return child;
  body();
  _exit(1);
}

void Kill(pid_t child) {
  int status = 0;
  kill(child, SIGKILL);
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE(WIFSIGNALED(status));
}

void Move(const std::string& connection, const std::string& directory) {
  auto log = Log::Open({.directory = directory});
  if (!log.ok() || !log->OpenTopic("events", {.partitions = 3}).ok()) return;
  const absl::Duration backoff = absl::Milliseconds(10);
  const auto outbox = Connector::Start(
      *log, PostgresOutbox({.connection = connection, .poll_interval = absl::Milliseconds(5)}),
      {.name = "outbox", .retry_backoff = backoff});
  const auto sink = Connector::Start(
      *log,
      PostgresSink({.connection = connection,
                    .name = "sink",
                    .statement = "INSERT INTO received SELECT convert_from(raw, 'UTF8'), "
                                 "partition, \"offset\" FROM records"}),
      {.name = "sink", .topics = {"events"}, .retry_backoff = backoff});
  while (outbox.ok() && sink.ok()) pause();
}

// Updates accounts until it is killed. Each transaction inserts an event before or after its
// update.
void ChangeAccounts(const PostgresServer& server, uint64_t seed) {
  std::mt19937_64 random(seed);
  for (int64_t number = 0;;) {
    const Session session = server.Connect();
    RunSql(session.get(), random() % 2 == 0 ? "SET synchronous_commit = off" : "");
    while (PQstatus(session.get()) == CONNECTION_OK) {
      const std::string account = std::to_string(1 + random() % 5);
      const std::string id = std::to_string(seed) + "-" + std::to_string(number++);
      const bool is_early = random() % 2 == 0;
      const std::string add =
          "INSERT INTO eventlog_outbox(topic, key, value) VALUES ('events', '" + account + "', '";
      RunSql(session.get(), "BEGIN");
      if (is_early) RunSql(session.get(), add + id + " early')");
      const std::string value =
          RunSql(session.get(), "UPDATE account SET value = value + 1 WHERE name = '" + account +
                                    "' RETURNING value");
      absl::SleepFor(absl::Microseconds(random() % 2'000));
      const std::string event = account + " " + value + " " + id;
      if (is_early) {
        RunSql(session.get(), "UPDATE eventlog_outbox SET value = '" + event + "' WHERE value = '" +
                                  id + " early'");
      } else {
        RunSql(session.get(), add + event + "')");
      }
      RunSql(session.get(), "INSERT INTO truth VALUES ('" + event + "')");
      RunSql(session.get(), random() % 12 == 0 ? "ROLLBACK" : "COMMIT");
    }
  }
}

// Checks that each event arrived once and in the order of its account. Kills the mover process.
void CheckAllArrive(const PostgresServer& server, pid_t mover) {
  constexpr char kMissing[] =
      "SELECT count(*) FROM truth WHERE event NOT IN (SELECT event FROM received)";
  for (int i = 0; i < 3'000 && server.RunSql(kMissing) != "0"; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  Kill(mover);
  CHECK(server.RunSql(kMissing) == "0");
  CHECK(server.RunSql("SELECT event FROM received EXCEPT ALL SELECT event FROM truth") == "");
  CHECK(
      server.RunSql("SELECT * FROM (SELECT event, split_part(event, ' ', 2)::int - lag(split_part("
                    "event, ' ', 2)::int) OVER (PARTITION BY split_part(event, ' ', 1) "
                    "ORDER BY \"offset\") AS step FROM received) AS steps WHERE step <> 1") == "");
}

TEST_CASE("the events of ten writers stay in order while their table is upgraded") {
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  const PostgresServer server;
  server.RunSql(OldOutboxSchema() + kTables);
  const TempDir directory;
  std::vector<pid_t> writers;
  for (uint64_t i = 0; i < 10; ++i)
    writers.push_back(Fork([&] { ChangeAccounts(server, seed + i); }));
  const pid_t mover = Fork([&] { Move(server.connection(), directory / "log"); });
  const auto await_more = [&] {
    const auto count = [&] { return std::stoi(server.RunSql("SELECT count(*) FROM truth")); };
    const int wanted = count() + 1500;
    for (int i = 0; i < 3'000 && count() < wanted; ++i) absl::SleepFor(absl::Milliseconds(20));
    CHECK(count() >= wanted);
  };
  await_more();
  // The upgrade can deadlock: a writer that waits for the table may hold a row lock that another
  // writer, which has already inserted an event, waits for.
  std::string upgraded;
  do {
    upgraded = server.RunSql(PostgresOutboxUpgrade());
  } while (upgraded == "deadlock detected");
  CHECK(upgraded == "");
  await_more();
  for (const pid_t writer : writers) Kill(writer);
  CheckAllArrive(server, mover);
}

TEST_CASE("each committed PostgreSQL event arrives once and in order despite kills") {
  const uint64_t kills = FromEnvironment("EVENTLOG_KILLS", 12);
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  PostgresServer server;
  server.RunSql(PostgresOutboxSchema() + kTables);
  const TempDir directory;
  const auto move = [&] { return Fork([&] { Move(server.connection(), directory / "log"); }); };
  std::vector<pid_t> writers;
  for (uint64_t i = 0; i < 4; ++i) {
    writers.push_back(Fork([&] { ChangeAccounts(server, random() + i); }));
  }
  pid_t mover = move();
  for (uint64_t i = 0; i < kills; ++i) {
    absl::SleepFor(absl::Milliseconds(20 + random() % 200));
    const uint64_t victims = 1 + random() % 3;
    if ((victims & 1) != 0) Kill(mover);
    if ((victims & 2) != 0) server.Stop(SIGKILL);
    if ((victims & 2) != 0) server.Start();
    if ((victims & 1) != 0) mover = move();
  }
  for (const pid_t writer : writers) Kill(writer);
  CheckAllArrive(server, mover);
  CHECK(std::stoi(server.RunSql("SELECT count(*) FROM truth")) > static_cast<int>(kills));
}

}  // namespace
}  // namespace eventlog::test
