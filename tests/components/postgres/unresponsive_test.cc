// Tests of the outbox and the sink while a real PostgreSQL server is hung or busy.
#include <string>
#include <utility>

#include "components/postgres/fixture.h"
#include "components/postgres/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

template <typename Task>
Connector Start(Log& log, std::unique_ptr<Task> task, ConnectorOptions options) {
  options.retry_backoff = absl::Milliseconds(50);
  return Must(Connector::Start(log, std::move(task), options));
}

Connector Store(Log& log, const PostgresServer& server, const std::string& statement) {
  return Start(
      log, PostgresSink({.connection = server.connection(), .name = "t", .statement = statement}),
      {.name = "table", .topics = {"events"}});
}

TEST_CASE("connectors report a hung PostgreSQL server and resume when it recovers") {
  const PostgresServer server;
  server.RunSql("CREATE TABLE event(value bytea)");
  Log log = OpenLog({.memory = true});
  const Topic events = *log.CreateTopic("events");
  Connector outbox = Start(log, PostgresOutbox({.connection = server.connection()}), {.name = "o"});
  Connector sink = Store(log, server, "INSERT INTO event SELECT raw FROM records");
  CatchUp(outbox);
  CatchUp(sink);
  {
    const Frozen frozen(server);
    // The record is larger than the socket buffer.
    REQUIRE(events.Append({.value = std::string(1'000'000, 'x')}).ok());
    AwaitError(outbox, "PostgreSQL is unresponsive");
    AwaitError(sink, "PostgreSQL is unresponsive");
  }
  server.RunSql("INSERT INTO eventlog_outbox(topic, value) VALUES ('events', 'a')");
  CatchUp(outbox);
  CatchUp(sink);
  CHECK(server.RunSql("SELECT count(*), sum(length(value)) FROM event") == "2|1000001");
}

TEST_CASE("a slow sink statement has no timeout, but Close interrupts it") {
  const PostgresServer server;
  server.RunSql("CREATE TABLE event(value bytea)");
  Log log = OpenLog({.memory = true});
  const Topic events = *log.CreateTopic("events");
  Connector sink = Store(log, server, R"(
    SELECT pg_sleep(convert_from(raw, 'UTF8')::float8) FROM records;
    INSERT INTO event SELECT raw FROM records)");
  REQUIRE(events.Append({.value = "7"}).ok());
  CatchUp(sink);
  CHECK(server.RunSql("SELECT count(*) FROM event") == "1");
  REQUIRE(events.Append({.value = "100000"}).ok());
  while (server.RunSql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") !=
         "1") {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(sink.Close().ok());
}

}  // namespace
}  // namespace eventlog::test
