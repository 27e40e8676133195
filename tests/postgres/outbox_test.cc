// Events of a real PostgreSQL, by its outbox table, in a log.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "postgres/fixture.h"
#include "postgres/server.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

Connector Relay(Log& log, const std::string& connection, const std::string& name = "shop") {
  auto started = Connector::Start(log, PostgresOutbox({.connection = connection}),
                                  {.name = name, .retry_backoff = absl::Milliseconds(50)});
  INFO(started.status());
  REQUIRE(started.ok());
  return *std::move(started);
}

Log NewLog() {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("orders").ok());
  return log;
}

// Everything in the topic: "placed paid".
std::string Orders(Log& log) { return absl::StrJoin(ReadTopic(&log, "orders"), " "); }

std::string Insert(const std::string& values) {
  return "INSERT INTO eventlog_outbox(topic, value) SELECT 'orders', * FROM unnest(ARRAY[" +
         values + "])";
}

TEST_CASE("an event is a record with all its parts, once it is committed") {
  const PostgresServer server;
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.Ask(R"(INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp) VALUES
    ('orders', 'order-1', '{"state": "paid\n"}', '{"trace": "ä", "none": null, "n": 5}',
     '2026-12-22 10:00:00.1239Z'), ('orders', NULL, NULL, NULL, DEFAULT))");
  const Session session = server.Connect();
  const std::string bytes("\0\xff,-\"\\", 6);
  const auto append = [&](std::string_view topic) {
    return AppendToOutbox(session.get(), topic,
                          {.key = bytes,
                           .value = bytes,
                           .headers = {{bytes, bytes}, {"a", nullptr}, {"a", ""}},
                           .timestamp = absl::FromUnixMillis(1)});
  };
  Ask(session.get(), "BEGIN");
  REQUIRE(append("orders").ok());
  Ask(session.get(), "ROLLBACK; BEGIN");
  REQUIRE(append("orders").ok());
  Ask(session.get(), "COMMIT");
  CHECK(absl::IsInvalidArgument(append("no topic")));
  CHECK(absl::IsInvalidArgument(append("__offsets")));
  CHECK(ReasonOf(AppendToOutbox(session.get(), "orders", {.partition = 1})) ==
        ErrorReason::kInvalidOption);
  CatchUp(relay);

  auto consumer = log.NewConsumer({.topics = {"orders"}});
  ConsumerRecords records;
  REQUIRE(consumer->Poll(kPatience, &records).ok());
  REQUIRE(records.size() == 3);
  CHECK(records[0].key() == "order-1");
  CHECK(records[0].value() == R"({"state": "paid\n"})");
  CHECK(records[0].headers().size() == 3);
  CHECK(records[0].headers().Last("trace") == "ä");
  CHECK(records[0].headers().Last("n") == "5");
  CHECK(records[0].timestamp() == absl::FromUnixMillis(1'797'933'600'123));
  CHECK_FALSE(records[1].has_key());
  CHECK(records[1].is_tombstone());
  CHECK(records[1].headers().empty());
  CHECK(records[2].key() == bytes);
  CHECK(records[2].value() == bytes);
  CHECK(records[2].timestamp() == absl::FromUnixMillis(1));
  std::vector<std::pair<std::string, BytesView>> headers;
  for (const Header& header : records[2].headers()) headers.emplace_back(header.key, header.value);
  REQUIRE(headers.size() == 3);
  CHECK(headers[0].first == bytes);
  CHECK(headers[0].second.view() == bytes);
  CHECK(headers[1].second.is_null());
  CHECK_FALSE(headers[2].second.is_null());
  CHECK(server.Ask("SELECT count(*) FROM eventlog_outbox") == "0");
}

TEST_CASE("events are in the order of commits, and those of a transaction together") {
  const PostgresServer server;
  Log log = NewLog();
  const Session early = server.Connect();
  const Session late = server.Connect();
  Ask(early.get(), PostgresOutboxSchema() + PostgresOutboxSchema());
  // The first to add an event is the last to commit.
  Ask(early.get(), "BEGIN; " + Insert("'shipped'"));
  Ask(late.get(), "BEGIN; " + Insert("'placed'"));
  Ask(early.get(), "SAVEPOINT a; " + Insert("'undone'") + "; ROLLBACK TO a");
  Ask(late.get(), Insert("'paid'") + "; COMMIT");
  Ask(early.get(), Insert("'closed'") + "; COMMIT");
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "placed paid shipped closed");

  REQUIRE(relay.Close().ok());
  // Transactions that only add events do not get in each other's way.
  for (PGconn* session : {early.get(), late.get()}) {
    Ask(session, "BEGIN ISOLATION LEVEL SERIALIZABLE; " + Insert("'x'"));
  }
  CHECK(Ask(early.get(), "COMMIT") == "");
  CHECK(Ask(late.get(), "COMMIT") == "");
  server.Ask("DELETE FROM eventlog_outbox");

  // More than a batch has room for, in one transaction and in several.
  server.Ask(Insert("'a', 'b'"));
  server.Ask(
      "INSERT INTO eventlog_outbox(topic, value) SELECT 'many', n FROM "
      "generate_series(1, 2500) AS n");
  server.Ask(
      "INSERT INTO eventlog_outbox(topic, value) SELECT 'large', repeat('x', 1000000) FROM "
      "generate_series(1, 9)");
  server.Ask(Insert("'c'"));
  relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "placed paid shipped closed a b c");
  const std::vector<std::string> many = ReadTopic(&log, "many");
  REQUIRE(many.size() == 2500);
  for (std::size_t i = 0; i < many.size(); ++i) REQUIRE(many[i] == std::to_string(i + 1));
  CHECK(ReadTopic(&log, "large").size() == 9);
}

TEST_CASE("an outbox may have columns of the application, whatever they are called") {
  const PostgresServer server;
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.Ask(
      "ALTER TABLE eventlog_outbox ADD size int, ADD size_before int, ADD number int, "
      "ADD name text, ADD next int");
  server.Ask(
      "INSERT INTO eventlog_outbox(topic, value, size, number, name) "
      "VALUES ('orders', 'a', 1, 2, 'x')");
  CatchUp(relay);
  CHECK(Orders(log) == "a");
}

TEST_CASE("one connector at a time empties an outbox") {
  const PostgresServer server;
  Log first_log = NewLog();
  Log second_log = NewLog();
  Connector first = Relay(first_log, server.connection());
  CatchUp(first);
  Connector second = Relay(second_log, server.connection());
  AwaitError(second, "no other connector has outbox public.eventlog_outbox");
  server.Ask(Insert("'a'"));
  CatchUp(first);
  REQUIRE(first.Close().ok());
  server.Ask(Insert("'b'"));
  CatchUp(second);
  CHECK(Orders(first_log) == "a");
  CHECK(Orders(second_log) == "b");
}

TEST_CASE("an outbox that cannot be read says why and goes on when it can") {
  const PostgresServer server;
  std::ofstream(server.passfile()) << "*:*:*:*:wr0ng\n";
  REQUIRE(chmod(server.passfile().c_str(), 0600) == 0);
  Log log = NewLog();
  Connector relay = Relay(log, AddLockedUser(server, "s3cret"));
  const std::string error = AwaitError(relay, "password authentication failed");
  CHECK_THAT(error, !Catch::Contains("wr0ng") && !Catch::Contains("s3cret"));
  std::ofstream(server.passfile()) << "*:*:*:*:s3cret\n";
  CatchUp(relay);

  server.Ask("ALTER TABLE eventlog_outbox RENAME COLUMN headers TO meta; " + Insert("'a'"));
  AwaitError(relay, "column \"headers\" does not exist");
  server.Ask("ALTER TABLE eventlog_outbox RENAME COLUMN meta TO headers");
  CatchUp(relay);
  server.Ask("ALTER TABLE eventlog_outbox RENAME TO away");
  AwaitError(relay, "the table public.eventlog_outbox, from which the log has events, is gone");
  server.Ask("ALTER TABLE away RENAME TO eventlog_outbox");
  CatchUp(relay);  // it has looked at the table when it began again
  server.Ask("ALTER TABLE eventlog_outbox DISABLE TRIGGER number_at_commit; " + Insert("'b'"));
  AwaitError(relay, "the trigger number_at_commit of public.eventlog_outbox is gone or disabled");
  server.Ask(PostgresOutboxSchema());
  CatchUp(relay);
  CHECK(Orders(log) == "a b");
}

TEST_CASE("an old table is read as it is until its owner upgrades it") {
  const PostgresServer server;
  server.Ask(OldOutboxSchema() + "ALTER TABLE eventlog_outbox ADD CHECK (topic <> 'secret')");
  const std::string constraints =
      "SELECT count(*) FROM pg_constraint WHERE conrelid = 'eventlog_outbox'::regclass AND "
      "contype IN ('c', 'u')";
  CHECK(server.Ask(PostgresOutboxSchema() + constraints) == "5");
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  server.Ask("SET session_replication_role = replica; " + Insert("'a'"));
  AwaitError(relay, "without the trigger number_at_commit");
  server.Ask("UPDATE eventlog_outbox SET commit_number = nextval('eventlog_outbox_commits')");
  CatchUp(relay);

  REQUIRE(relay.Close().ok());
  server.Ask("SELECT setval('eventlog_outbox_commits', 1000); " + Insert("'b'"));
  const std::string upgrade = "SET timezone = 'America/Lima'; " + PostgresOutboxUpgrade();
  CHECK(server.Ask(upgrade + upgrade + PostgresOutboxSchema() + constraints) == "1");
  server.Ask(Insert("'c'"));
  CHECK(server.Ask("SELECT value FROM eventlog_outbox WHERE commit_number IS NULL") == "c");
  CHECK(server.Ask(OldOutboxSchema() + Insert("'d'")) == "");  // an old program starts
  CHECK(server.Ask(PostgresOutboxSchema() + Insert("'e'")) == "");
  relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "a b c d e");
  CHECK(ReadFileText(SourcePath("docs/reference/outbox_upgrade.sql")) == PostgresOutboxUpgrade());
}

TEST_CASE("rows whose deletion has waited for an upgrade are gone, whatever the isolation") {
  const PostgresServer server({"default_transaction_isolation=serializable"});
  server.Ask(OldOutboxSchema() + Insert("'a'"));
  const Session owner = server.Connect();
  Ask(owner.get(), "BEGIN; LOCK TABLE eventlog_outbox IN SHARE MODE");  // lets it read only
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  const auto waits = [&] { return server.Ask("SELECT 1 FROM pg_locks WHERE NOT granted") == "1"; };
  for (int i = 0; i < 2'000 && !waits(); ++i) absl::SleepFor(absl::Milliseconds(10));
  REQUIRE(waits());
  CHECK(Ask(owner.get(), PostgresOutboxUpgrade() + "COMMIT") == "");
  server.Ask(Insert("'b'"));
  CatchUp(relay);
  CHECK(Orders(log) == "a b");
}

TEST_CASE("an outbox that was renamed needs only its schema, and the rights that are named") {
  const PostgresServer server;
  CHECK(server.Ask(PostgresOutboxSchema("first") + R"(
    CREATE SCHEMA shop; ALTER TABLE first SET SCHEMA shop; ALTER TABLE shop.first RENAME TO box;)" +
                   PostgresOutboxSchema("shop.box") + PostgresOutboxSchema("first") + R"(
    CREATE ROLE app LOGIN; CREATE ROLE relay LOGIN; GRANT USAGE ON SCHEMA shop TO app, relay;
    GRANT INSERT ON shop.box TO app; GRANT SELECT, DELETE ON shop.box TO relay;
    GRANT SELECT, UPDATE ON SEQUENCE shop.box_batches TO relay;
    GRANT CREATE ON SCHEMA public TO app)") == "");
  // The trigger runs with the rights of its owner, and takes nothing from the caller's search_path.
  CHECK(server.Ask(R"(SET ROLE app; SET search_path = pg_temp, public, pg_catalog;
    CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (false);
    CREATE FUNCTION public.never(bigint, bigint) RETURNS bool LANGUAGE sql AS 'SELECT 1 / 0 > 0';
    CREATE OPERATOR public.= (LEFTARG = bigint, RIGHTARG = bigint, FUNCTION = public.never);
    INSERT INTO shop.box(topic, value) VALUES ('orders', 'a'), ('orders', 'b'))") == "");
  Log log = NewLog();
  auto relay = Connector::Start(
      log, PostgresOutbox({.connection = server.connection("relay"), .table = "shop.box"}),
      {.name = "shop"});
  CatchUp(relay.value());
  CHECK(Orders(log) == "a b");
}

TEST_CASE("the events of a transaction have one number although it numbers them at once") {
  const PostgresServer server;
  const Session session = server.Connect();
  Ask(session.get(), PostgresOutboxSchema());
  Ask(session.get(), "BEGIN; SET CONSTRAINTS ALL IMMEDIATE; " + Insert("'a'"));
  server.Ask(Insert("'other'"));
  Ask(session.get(), Insert("'b'") + "; COMMIT");
  CHECK(
      server.Ask("SELECT value, coalesce(commit_number, id) FROM eventlog_outbox ORDER BY 2, id") ==
      "a|1 b|1 other|2");
}

TEST_CASE("a backup of the database or the log does not double or skip events unseen") {
  PostgresServer server;
  const TempDir directory;
  Log log = OpenLog({.directory = directory / "log"});
  REQUIRE(log.CreateTopic("orders").ok());
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  const auto take = [&](const std::string& event) {
    server.Ask(Insert(event));
    CatchUp(relay);
  };
  take("'a'");
  take("'b'");
  REQUIRE(relay.Close().ok());
  server.Ask(Insert("'c'"));
  server.Save();
  REQUIRE(log.Backup(directory / "backup").ok());
  relay = Relay(log, server.connection());
  CatchUp(relay);
  take("'d'");
  take("'e'");

  SECTION("the database goes back") {
    server.Restore();  // has 'c' again
    AwaitError(relay, "the database was restored from a backup: batch 5");
    server.Ask("DELETE FROM eventlog_outbox; SELECT setval('eventlog_outbox_batches', 5)");
    take("'f'");
    CHECK(Orders(log) == "a b c d e f");
  }
  SECTION("the log goes back") {
    REQUIRE(relay.Close().ok());
    log = OpenLog({.directory = directory / "backup"});
    relay = Relay(log, server.connection());
    AwaitError(relay, "or this one was restored from a backup: batch 2");
    server.Ask(Insert("'c', 'd', 'e'") + "; SELECT setval('eventlog_outbox_batches', 2)");
    take("'f'");
    CHECK(Orders(log) == "a b c d e f");
  }
}

TEST_CASE("the log has no event of a transaction that a crash of PostgreSQL takes back") {
  PostgresServer server({"wal_writer_delay=10s"});
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.Ask("CREATE TABLE truth(event text); CHECKPOINT");
  for (int crash = 0; crash < 5; ++crash) {
    CatchUp(relay);
    const std::size_t before = ReadTopic(&log, "orders").size();
    for (int i = 0; i < 3; ++i) {
      const std::string event = "'" + std::to_string(crash) + "-" + std::to_string(i) + "'";
      server.Ask("SET synchronous_commit = off; BEGIN; INSERT INTO truth VALUES (" + event + "); " +
                 Insert(event) + "; COMMIT");
    }
    while (ReadTopic(&log, "orders").size() == before) absl::SleepFor(absl::Milliseconds(1));
    server.Stop(SIGKILL);
    server.Start();
  }
  CatchUp(relay);
  CHECK(Orders(log) == server.Ask("SELECT event FROM truth"));
}

TEST_CASE("options of an outbox that can never work are refused without their password") {
  Log log = NewLog();
  for (const char* connection :
       {"password=s3cret", "host=a password=s3cret words", "postgres://u:s3cret@h/db",
        "postgres://u:s3cret/word@h/db", "postgres://u:1/s3cret@h/db", "hots=s3cret"}) {
    INFO(connection);
    const absl::Status refused =
        Connector::Start(log, PostgresOutbox({.connection = connection}), {.name = "a"}).status();
    CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
    CHECK_THAT(refused.ToString(), !Catch::Contains("s3cret"));
  }
  for (const char* table : {"", "a b", "Orders", "a.b.c", ".a", "a.", "1a", "a;b"}) {
    const absl::Status refused =
        Connector::Start(log, PostgresOutbox({.table = table}), {.name = "a"}).status();
    CHECK_THAT(refused.ToString(), Catch::Contains("PostgresOutboxOptions: table must be"));
  }
}

}  // namespace
}  // namespace eventlog::test
