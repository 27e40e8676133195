// Tests of the outbox source against a real PostgreSQL server.
#include <future>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "components/postgres/fixture.h"
#include "components/postgres/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

Connector Relay(Log& log, const std::string& connection, const std::string& name = "shop") {
  return Must(Connector::Start(log, PostgresOutbox({.connection = connection}),
                               {.name = name, .retry_backoff = absl::Milliseconds(50)}));
}

Log NewLog() {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("orders").ok());
  return log;
}

// Returns all values in the topic, such as "placed paid".
std::string Orders(Log& log) { return absl::StrJoin(ReadTopic(&log, "orders"), " "); }

std::string Insert(const std::string& values) {
  return "INSERT INTO eventlog_outbox(topic, value) SELECT 'orders', * FROM unnest(ARRAY[" +
         values + "])";
}

TEST_CASE("a committed outbox row becomes a record with the same key, value, headers and time") {
  const PostgresServer server;
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.RunSql(R"(INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp) VALUES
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
  RunSql(session.get(), "BEGIN");
  REQUIRE(append("orders").ok());
  RunSql(session.get(), "ROLLBACK; BEGIN");
  REQUIRE(append("orders").ok());
  RunSql(session.get(), "COMMIT");
  CHECK(absl::IsInvalidArgument(append("no topic")));
  CHECK(absl::IsInvalidArgument(append("__offsets")));
  CHECK(ReasonOf(AppendToOutbox(session.get(), "orders", {.partition = 1})) ==
        ErrorReason::kInvalidOption);
  CatchUp(relay);

  auto consumer = log.NewConsumer({.topics = {"orders"}});
  const ConsumerRecords records = MustPoll(*consumer, kTimeout);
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
  CHECK(server.RunSql("SELECT count(*) FROM eventlog_outbox") == "0");
}

TEST_CASE("workers that start together on an empty database can append at once") {
  const PostgresServer server;
  Log log = NewLog();
  const Session sessions[] = {server.Connect(), server.Connect(), server.Connect(),
                              server.Connect()};
  Connector relay = Relay(log, server.connection());
  std::vector<std::future<absl::Status>> workers;
  for (const Session& session : sessions) {
    workers.push_back(std::async(std::launch::async, [&session] {
      const absl::Status created = CreatePostgresOutbox(session.get());
      return created.ok() ? AppendToOutbox(session.get(), "orders", {.value = "x"}) : created;
    }));
  }
  for (auto& worker : workers) CHECK(worker.get() == absl::OkStatus());
  CatchUp(relay);
  CHECK(Orders(log) == "x x x x");
  CHECK_FALSE(CreatePostgresOutbox(sessions[0].get(), "no_schema.outbox").ok());
  CHECK(absl::IsInvalidArgument(CreatePostgresOutbox(sessions[0].get(), "x'y")));
  RunSql(sessions[0].get(), "CREATE TABLE unrelated(id int)");
  CHECK(absl::IsFailedPrecondition(CreatePostgresOutbox(sessions[0].get(), "unrelated")));
  RunSql(sessions[0].get(), "BEGIN");
  CHECK(absl::IsFailedPrecondition(CreatePostgresOutbox(sessions[0].get())));
}

TEST_CASE("outbox events arrive in commit order, grouped by transaction") {
  const PostgresServer server;
  Log log = NewLog();
  const Session early = server.Connect();
  const Session late = server.Connect();
  RunSql(early.get(), PostgresOutboxSchema() + PostgresOutboxSchema());
  // The first to add an event is the last to commit.
  RunSql(early.get(), "BEGIN; " + Insert("'shipped'"));
  RunSql(late.get(), "BEGIN; " + Insert("'placed'"));
  RunSql(early.get(), "SAVEPOINT a; " + Insert("'undone'") + "; ROLLBACK TO a");
  RunSql(late.get(), Insert("'paid'") + "; COMMIT");
  RunSql(early.get(), Insert("'closed'") + "; COMMIT");
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "placed paid shipped closed");

  REQUIRE(relay.Close().ok());
  // Transactions that only add events do not conflict with each other.
  for (PGconn* session : {early.get(), late.get()}) {
    RunSql(session, "BEGIN ISOLATION LEVEL SERIALIZABLE; " + Insert("'x'"));
  }
  CHECK(RunSql(early.get(), "COMMIT") == "");
  CHECK(RunSql(late.get(), "COMMIT") == "");
  server.RunSql("DELETE FROM eventlog_outbox");

  // Transactions that exceed the row limit and the size limit of a batch.
  server.RunSql(Insert("'a', 'b'"));
  server.RunSql(
      "INSERT INTO eventlog_outbox(topic, value) SELECT 'many', n FROM "
      "generate_series(1, 2500) AS n");
  server.RunSql(
      "INSERT INTO eventlog_outbox(topic, value) SELECT 'large', repeat('x', 1000000) FROM "
      "generate_series(1, 9)");
  server.RunSql(Insert("'c'"));
  relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "placed paid shipped closed a b c");
  const std::vector<std::string> many = ReadTopic(&log, "many");
  REQUIRE(many.size() == 2500);
  for (std::size_t i = 0; i < many.size(); ++i) REQUIRE(many[i] == std::to_string(i + 1));
  CHECK(ReadTopic(&log, "large").size() == 9);
}

TEST_CASE("an outbox table may have additional columns with any names") {
  const PostgresServer server;
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.RunSql(
      "ALTER TABLE eventlog_outbox ADD size int, ADD size_before int, ADD number int, "
      "ADD name text, ADD next int");
  server.RunSql(
      "INSERT INTO eventlog_outbox(topic, value, size, number, name) "
      "VALUES ('orders', 'a', 1, 2, 'x')");
  CatchUp(relay);
  CHECK(Orders(log) == "a");
}

TEST_CASE("a log in memory discards the outbox rows that its predecessor has left") {
  const PostgresServer server;
  Log first_log = NewLog();
  Connector first = Relay(first_log, server.connection());
  CatchUp(first);
  // The log rejects the second row, so both remain.
  server.RunSql(Insert("'left', repeat('x', 2000000)"));
  AwaitError(first, "record 2");
  REQUIRE(first.Close().ok());
  server.RunSql(Insert("'later'"));
  Log second_log = NewLog();
  Connector second = Relay(second_log, server.connection());
  CatchUp(second);
  CHECK(Orders(second_log) == "later");
}

TEST_CASE("outbox functions follow the search_path of their connection") {
  const PostgresServer server;
  server.RunSql(R"(CREATE SCHEMA shop; CREATE SCHEMA "it's")");
  const std::string connection = server.connection() + " options=-csearch_path=shop";
  const Session session(PQconnectdb(connection.c_str()), &PQfinish);
  REQUIRE(CreatePostgresOutbox(session.get(), "order").ok());
  REQUIRE(AppendToOutbox(session.get(), "orders", {.value = "a"}, "order").ok());
  CHECK(server.RunSql("SELECT count(*) FROM shop.order") == "1");
  CHECK(absl::IsInvalidArgument(AppendToOutbox(session.get(), "orders", {}, "a;b")));
  RunSql(session.get(), R"(SET search_path = "it's")");
  CHECK_THAT(CreatePostgresOutbox(session.get()).ToString(), Catch::Contains("needs a schema"));
}

TEST_CASE("a relay that continues in public rejects a second table on its search_path") {
  const PostgresServer server;
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.RunSql(Insert("'a'"));
  CatchUp(relay);
  REQUIRE(relay.Close().ok());
  server.RunSql("CREATE SCHEMA shop; SET search_path = shop; " + PostgresOutboxSchema());
  relay = Relay(log, server.connection() + " options=-csearch_path=shop");
  AwaitError(relay, "but appends go to shop.eventlog_outbox");
}

TEST_CASE("the outbox source reports why it cannot read the table, and resumes after a fix") {
  const PostgresServer server;
  std::ofstream(server.passfile()) << "*:*:*:*:wr0ng\n";
  REQUIRE(chmod(server.passfile().c_str(), 0600) == 0);
  Log log = NewLog();
  Connector relay = Relay(log, AddLockedUser(server, "s3cret"));
  const std::string error = AwaitError(relay, "password authentication failed");
  CHECK_THAT(error, !Catch::Contains("wr0ng") && !Catch::Contains("s3cret"));
  std::ofstream(server.passfile()) << "*:*:*:*:s3cret\n";
  CatchUp(relay);

  server.RunSql("ALTER TABLE eventlog_outbox RENAME COLUMN headers TO meta; " + Insert("'a'"));
  AwaitError(relay, "column \"headers\" does not exist");
  server.RunSql("ALTER TABLE eventlog_outbox RENAME COLUMN meta TO headers");
  CatchUp(relay);
  server.RunSql("ALTER TABLE eventlog_outbox RENAME TO away");
  AwaitError(relay, "the table public.eventlog_outbox is missing");
  server.RunSql("ALTER TABLE away RENAME TO eventlog_outbox");
  CatchUp(relay);  // the connector has checked the table after restarting
  server.RunSql("ALTER TABLE eventlog_outbox DISABLE TRIGGER number_at_commit; " + Insert("'b'"));
  AwaitError(relay,
             "the trigger number_at_commit of public.eventlog_outbox is missing or disabled");
  server.RunSql(PostgresOutboxSchema());
  CatchUp(relay);
  CHECK(Orders(log) == "a b");
}

TEST_CASE("an outbox table with the old layout works before and after its upgrade") {
  const PostgresServer server;
  server.RunSql(OldOutboxSchema() + "ALTER TABLE eventlog_outbox ADD CHECK (topic <> 'secret')");
  const std::string constraints =
      "SELECT count(*) FROM pg_constraint WHERE conrelid = 'eventlog_outbox'::regclass AND "
      "contype IN ('c', 'u')";
  CHECK(server.RunSql(PostgresOutboxSchema() + constraints) == "5");
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  server.RunSql("SET session_replication_role = replica; " + Insert("'a'"));
  AwaitError(relay, "without the trigger number_at_commit");
  server.RunSql("UPDATE eventlog_outbox SET commit_number = nextval('eventlog_outbox_commits')");
  CatchUp(relay);

  REQUIRE(relay.Close().ok());
  server.RunSql("SELECT setval('eventlog_outbox_commits', 1000); " + Insert("'b'"));
  const std::string upgrade = "SET timezone = 'America/Lima'; " + PostgresOutboxUpgrade();
  CHECK(server.RunSql(upgrade + upgrade + PostgresOutboxSchema() + constraints) == "1");
  server.RunSql(Insert("'c'"));
  CHECK(server.RunSql("SELECT value FROM eventlog_outbox WHERE commit_number IS NULL") == "c");
  CHECK(server.RunSql(OldOutboxSchema() + Insert("'d'")) == "");  // an old application starts
  CHECK(server.RunSql(PostgresOutboxSchema() + Insert("'e'")) == "");
  relay = Relay(log, server.connection());
  CatchUp(relay);
  CHECK(Orders(log) == "a b c d e");
  CHECK(ReadFileText(SourcePath("docs/reference/outbox_upgrade.sql")) == PostgresOutboxUpgrade());
}

TEST_CASE("the relay duplicates no event if its DELETE has to wait for an outbox table upgrade") {
  const PostgresServer server({"default_transaction_isolation=serializable"});
  server.RunSql(OldOutboxSchema() + Insert("'a'"));
  const Session owner = server.Connect();
  RunSql(owner.get(), "BEGIN; LOCK TABLE eventlog_outbox IN SHARE MODE");  // allows only reads
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  const auto waits = [&] {
    return server.RunSql("SELECT 1 FROM pg_locks WHERE NOT granted") == "1";
  };
  for (int i = 0; i < 2'000 && !waits(); ++i) absl::SleepFor(absl::Milliseconds(10));
  REQUIRE(waits());
  CHECK(RunSql(owner.get(), PostgresOutboxUpgrade() + "COMMIT") == "");
  server.RunSql(Insert("'b'"));
  CatchUp(relay);
  CHECK(Orders(log) == "a b");
}

TEST_CASE("a renamed outbox table works with minimal grants once its schema SQL is run again") {
  const PostgresServer server;
  CHECK(server.RunSql(PostgresOutboxSchema("first") + R"(
    CREATE SCHEMA shop; ALTER TABLE first SET SCHEMA shop; ALTER TABLE shop.first RENAME TO box;)" +
                      PostgresOutboxSchema("shop.box") + PostgresOutboxSchema("first") + R"(
    CREATE ROLE app LOGIN; CREATE ROLE relay LOGIN; GRANT USAGE ON SCHEMA shop TO app, relay;
    GRANT INSERT ON shop.box TO app; GRANT SELECT, DELETE ON shop.box TO relay;
    GRANT SELECT, UPDATE ON SEQUENCE shop.box_batches TO relay;
    GRANT SELECT, INSERT, UPDATE ON shop.eventlog_owners TO relay;
    GRANT CREATE ON SCHEMA public TO app)") == "");
  // The trigger runs with its owner's privileges, and resolves no name through the caller's
  // search_path.
  CHECK(server.RunSql(R"(SET ROLE app; SET search_path = pg_temp, public, pg_catalog;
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

TEST_CASE("a transaction's outbox rows share a commit number under SET CONSTRAINTS IMMEDIATE") {
  const PostgresServer server;
  const Session session = server.Connect();
  RunSql(session.get(), PostgresOutboxSchema());
  RunSql(session.get(), "BEGIN; SET CONSTRAINTS ALL IMMEDIATE; " + Insert("'a'"));
  server.RunSql(Insert("'other'"));
  RunSql(session.get(), Insert("'b'") + "; COMMIT");
  CHECK(server.RunSql(
            "SELECT value, coalesce(commit_number, id) FROM eventlog_outbox ORDER BY 2, id") ==
        "a|1 b|1 other|2");
}

TEST_CASE("restoring the server's files never silently duplicates outbox events") {
  PostgresServer server;
  Log log = NewLog();
  server.RunSql(PostgresOutboxSchema() + Insert("'a'"));
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  REQUIRE(relay.Close().ok());
  server.RunSql(Insert("'b'"));
  server.Save();
  relay = Relay(log, server.connection());
  CatchUp(relay);
  server.RunSql(Insert("'c'"));
  CatchUp(relay);
  server.Restore();  // the outbox contains 'b' again
  AwaitError(relay, "the database was restored from a backup: batch 3");
  server.RunSql("DELETE FROM eventlog_outbox; SELECT setval('eventlog_outbox_batches', 3); " +
                Insert("'d'"));
  CatchUp(relay);
  CHECK(Orders(log) == "a b c d");
}

TEST_CASE("the log has no event of a transaction that is lost in a PostgreSQL crash") {
  PostgresServer server({"wal_writer_delay=10s"});
  Log log = NewLog();
  Connector relay = Relay(log, server.connection());
  CatchUp(relay);
  server.RunSql("CREATE TABLE truth(event text); CHECKPOINT");
  for (int crash = 0; crash < 5; ++crash) {
    CatchUp(relay);
    const std::size_t before = ReadTopic(&log, "orders").size();
    for (int i = 0; i < 3; ++i) {
      const std::string event = "'" + std::to_string(crash) + "-" + std::to_string(i) + "'";
      server.RunSql("SET synchronous_commit = off; BEGIN; INSERT INTO truth VALUES (" + event +
                    "); " + Insert(event) + "; COMMIT");
    }
    while (ReadTopic(&log, "orders").size() == before) absl::SleepFor(absl::Milliseconds(1));
    server.Stop(SIGKILL);
    server.Start();
  }
  CatchUp(relay);
  CHECK(Orders(log) == server.RunSql("SELECT event FROM truth"));
}

TEST_CASE("invalid outbox options are rejected without revealing the password") {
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
    CHECK_THAT(refused.ToString(),
               Catch::Contains("PostgresOutboxOptions: the option 'table' must be"));
  }
}

}  // namespace
}  // namespace eventlog::test
