// Closes a connector's connection at each message of the protocol in turn.
#include <string>
#include <vector>

#include "components/postgres/fixture.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "support/catch.h"
#include "support/failing_proxy.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kBackoff = absl::Milliseconds(1);

// Calls `run` with an empty database, an empty log and the connection string of the proxy.
template <typename Run>
void DropEachMessage(const Run& run) {
  const PostgresServer server;
  const Session direct = server.Connect();
  const TempDir directory;
  const std::string socket = "/.s.PGSQL.5432";
  int dropped = 0;
  for (bool has_failed = true; has_failed;) {
    RunSql(direct.get(),
           "SET client_min_messages = error; DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    const FailingProxy proxy(directory.path() + socket, server.directory() + socket, ++dropped);
    CAPTURE(dropped);
    Log log = OpenLog({.memory = true});
    run(direct.get(), log, server.connection() + " host=" + directory.path());
    has_failed = proxy.has_failed();
  }
  CHECK(dropped > 20);
}

TEST_CASE("the PostgreSQL outbox relays each row once, whenever it is disconnected") {
  DropEachMessage([](PGconn* direct, Log& log, const std::string& connection) {
    for (const char* value : {"a", "b"}) {
      Connector relay = *Connector::Start(log, PostgresOutbox({.connection = connection}),
                                          {.name = "shop", .retry_backoff = kBackoff});
      CatchUp(relay);
      REQUIRE(AppendToOutbox(direct, "orders", {.value = value}).ok());
      CatchUp(relay);
    }
    REQUIRE(ReadTopic(&log, "orders") == std::vector<std::string>{"a", "b"});
  });
}

TEST_CASE("the PostgreSQL sink stores each record once, whenever it is disconnected") {
  DropEachMessage([](PGconn* direct, Log& log, const std::string& connection) {
    RunSql(direct, "CREATE TABLE seen(key text)");
    const Topic orders = *log.OpenTopic("orders");
    Connector sink =
        *Connector::Start(log,
                          PostgresSink({.connection = connection,
                                        .name = "t",
                                        .statement = "INSERT INTO seen SELECT key FROM records"}),
                          {.name = "shop", .topics = {"orders"}, .retry_backoff = kBackoff});
    for (const char* key : {"a", "b"}) {
      REQUIRE(orders.Append({.key = key}).ok());
      CatchUp(sink);
    }
    REQUIRE(RunSql(direct, "SELECT string_agg(key, '' ORDER BY key) FROM seen") ==
            RunSql(direct, "SELECT 'ab'"));
  });
}

}  // namespace
}  // namespace eventlog::test
