// Tests of the sink against a real PostgreSQL server.
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "components/postgres/fixture.h"
#include "components/postgres/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_sink.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr char kTables[] =
    "CREATE TABLE reading(sensor text, celsius float8 CHECK (celsius < 100));"
    "CREATE TABLE newest(sensor text PRIMARY KEY, celsius float8)";
constexpr char kStatement[] = R"(
  INSERT INTO reading SELECT key, (value->>'celsius')::float8 FROM records;
  INSERT INTO newest SELECT key, (value->>'celsius')::float8 FROM latest
    ON CONFLICT (sensor) DO UPDATE SET celsius = excluded.celsius)";

Connector Store(Log& log, const PostgresServer& server, const std::string& statement = kStatement,
                const std::string& dead_letter_topic = "",
                absl::Duration retry_backoff = absl::Milliseconds(50)) {
  return Must(Connector::Start(
      log, PostgresSink({.connection = server.connection(), .name = "t", .statement = statement}),
      {.name = "table",
       .topics = {"readings"},
       .dead_letter_topic = dead_letter_topic,
       .retry_backoff = retry_backoff}));
}

struct Readings {
  explicit Readings(int partitions = 1)
      : topic(*log.CreateTopic("readings", {.partitions = partitions})) {}
  void Add(const std::string& sensor, const std::string& value) {
    REQUIRE(topic.Append({.key = sensor, .value = value}).ok());
  }
  void Add(const std::string& sensor, int celsius) {
    Add(sensor, "{\"celsius\": " + std::to_string(celsius) + "}");
  }

  Log log = OpenLog({.memory = true});
  Topic topic;
};

TEST_CASE("the PostgreSQL sink's SQL statement can access every field of a record") {
  const PostgresServer server;
  Readings readings;
  const std::string bytes("\0\xff", 2);
  REQUIRE(readings.topic
              .AppendAll({{.key = "a",
                           .value = R"({"n": 1})",
                           .headers = {{"trace", "ä\"\\,"}, {"none", nullptr}, {"trace", "last"}},
                           .timestamp = absl::FromUnixMillis(1'797'933'600'123)},
                          {.key = bytes, .value = bytes, .headers = {{"x", bytes}}},
                          {.value = nullptr}})
              .ok());
  server.RunSql("CREATE TABLE parts(number int, part text)");
  Connector sink = Store(readings.log, server, R"(
    INSERT INTO parts SELECT "offset", topic || partition || raw::text FROM records;
    INSERT INTO parts SELECT 10, key || (value->'n')::text || headers::text ||
      (timestamp AT TIME ZONE 'UTC')::text FROM records WHERE "offset" = 0;
    INSERT INTO parts SELECT 11, count(*) FROM latest WHERE raw IS NULL)");
  CatchUp(sink);
  CHECK(server.RunSql("SELECT part FROM parts WHERE number < 10 ORDER BY number") ==
        R"(readings0\x7b226e223a20317d readings0\x00ff )");
  CHECK(server.RunSql("SELECT part FROM parts WHERE number = 10") ==
        R"(a1{"none": null, "trace": "last"}2026-12-22 10:00:00.123)");
  CHECK(server.RunSql("SELECT part FROM parts WHERE number = 11") == "1");
}

TEST_CASE("the PostgreSQL sink resumes at the offsets in the database, also after a restore") {
  PostgresServer server;
  Readings readings(3);
  server.RunSql(kTables);
  const auto add = [&](int from) {
    for (int i = from; i < from + 100; ++i) readings.Add("s" + std::to_string(i % 7), i % 100);
  };
  add(0);
  Connector sink = Store(readings.log, server);
  CatchUp(sink);
  CHECK(sink.Describe().records == 100);
  CHECK(sink.Close().ok());
  add(100);
  sink = Store(readings.log, server);
  CatchUp(sink);
  CHECK(sink.Describe().records == 100);
  server.Save();
  add(200);
  CatchUp(sink);
  server.Restore();
  add(300);
  CatchUp(sink);
  CHECK(server.RunSql("SELECT count(*), count(DISTINCT sensor) FROM reading") == "400|7");
  CHECK(server.RunSql("SELECT sum(next_offset) FROM eventlog_offsets") == "400");
  CHECK(server.RunSql("SELECT celsius FROM newest ORDER BY sensor") == "99 93 94 95 96 97 98");
}

TEST_CASE("the PostgreSQL sink skips records that another sink of its name has stored") {
  const PostgresServer server;
  Readings readings;
  server.RunSql(kTables);
  readings.Add("first", 1);
  Connector sink = Store(readings.log, server);
  CatchUp(sink);
  server.RunSql("UPDATE eventlog_offsets SET next_offset = 2");
  readings.Add("stored elsewhere", 2);
  readings.Add("third", 3);
  CatchUp(sink);
  CHECK(server.RunSql("SELECT sensor FROM reading ORDER BY celsius") == "first third");
}

TEST_CASE("records that PostgreSQL rejects go to the dead-letter topic if one is configured") {
  const PostgresServer server;
  Readings readings;
  server.RunSql(kTables);
  for (int i = 0; i < 50; ++i) readings.Add("a", i);
  readings.Add("b", "no JSON");
  readings.Add("b", 100);
  for (int i = 50; i < 99; ++i) readings.Add("a", i);
  Connector sink = Store(readings.log, server);
  AwaitError(sink, "readings-0 offset 50: invalid input syntax for type json (SQLSTATE 22P02)");
  CHECK(server.RunSql("SELECT count(*) FROM reading") == "50");
  REQUIRE(sink.Close().ok());
  sink = Store(readings.log, server, kStatement, "refused");
  CatchUp(sink);
  CHECK(ReadTopic(&readings.log, "refused") ==
        std::vector<std::string>{"no JSON", R"({"celsius": 100})"});
  CHECK(server.RunSql("SELECT count(*), max(celsius) FROM reading") == "99|98");
}

TEST_CASE("every kind of permanent PostgreSQL data error produces a dead letter") {
  const PostgresServer server;
  Readings readings;
  server.RunSql(kTables);
  server.RunSql(R"(CREATE INDEX ON reading(sensor);
    CREATE VIEW warm AS SELECT * FROM reading WHERE celsius > 10 WITH CHECK OPTION;
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN RAISE EXCEPTION 'not this one' USING ERRCODE = '23514'; END $$;
    CREATE TRIGGER refuse BEFORE INSERT ON reading FOR EACH ROW WHEN (NEW.sensor = 'odd')
      EXECUTE FUNCTION refuse())");
  std::minstd_rand random(7);
  std::string long_name(10'000, ' ');  // random, so that it is incompressible
  for (char& letter : long_name) letter = static_cast<char>('!' + random() % 90);
  const std::string deep(100'000, '[');
  readings.Add("a", 11);
  readings.Add("a", 5);
  readings.Add("odd", 12);
  readings.Add(long_name, 13);
  readings.Add("a", deep);
  readings.Add("a", 14);
  Connector sink =
      Store(readings.log, server,
            "INSERT INTO warm SELECT key, (value->>'celsius')::float8 FROM records", "refused");
  CatchUp(sink);
  CHECK(ReadTopic(&readings.log, "refused") ==
        std::vector<std::string>{R"({"celsius": 5})", R"({"celsius": 12})", R"({"celsius": 13})",
                                 deep});
  CHECK(server.RunSql("SELECT celsius FROM reading") == "11 14");
}

TEST_CASE("the sink retries when a table partition is missing or a sequence is exhausted") {
  const PostgresServer server;
  Readings readings;
  server.RunSql(R"(CREATE TABLE hottest(celsius float8) PARTITION BY RANGE (celsius);
    CREATE TABLE cold PARTITION OF hottest FOR VALUES FROM (0) TO (10);
    CREATE TABLE numbered(number int); CREATE SEQUENCE number MAXVALUE 3)");
  for (const int celsius : {20, 1, 2}) readings.Add("a", celsius);
  // The trial run without records also fails, because its NULL row has no partition.
  Connector sink = Store(readings.log, server, R"(
    INSERT INTO hottest SELECT max((value->>'celsius')::float8) FROM records;
    INSERT INTO numbered SELECT nextval('number') FROM records)",
                         "refused");
  AwaitError(sink, "no partition of relation \"hottest\" found for row (SQLSTATE 23514)");
  server.RunSql("CREATE TABLE warm PARTITION OF hottest FOR VALUES FROM (10) TO (30)");
  CatchUp(sink);
  readings.Add("a", 3);
  AwaitError(sink, "reached maximum value of sequence \"number\"");
  server.RunSql("ALTER SEQUENCE number MAXVALUE 1000");
  CatchUp(sink);
  CHECK(server.RunSql("SELECT celsius FROM hottest ORDER BY celsius") == "3 20");
  CHECK(server.RunSql("SELECT count(*) FROM numbered") == "4");
  CHECK(absl::IsNotFound(readings.log.DescribeTopic("refused").status()));
}

TEST_CASE("the sink starts even if another session concurrently creates the offsets table") {
  const PostgresServer server;
  Readings readings;
  server.RunSql(kTables);
  readings.Add("a", 1);
  const Session other = server.Connect();
  RunSql(other.get(), R"(BEGIN;
    SELECT pg_advisory_xact_lock(hashtextextended('eventlog_owners', 0));
    CREATE TABLE eventlog_offsets(connector text, topic text,
    partition int, next_offset bigint NOT NULL, leader_epoch int NOT NULL, metadata text NOT NULL,
    PRIMARY KEY (connector, topic, partition)))");
  const Connector sink = Store(readings.log, server, kStatement, "", absl::Minutes(1));
  while (server.RunSql("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'") !=
         "1") {
    absl::SleepFor(absl::Milliseconds(10));
  }
  RunSql(other.get(), "COMMIT");
  while (sink.Describe().records == 0 && sink.Describe().error.ok()) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(sink.Describe().error == absl::OkStatus());
}

TEST_CASE("the PostgreSQL sink reports errors in its SQL statement before any record arrives") {
  const PostgresServer server;
  Readings readings;
  Connector sink = Store(readings.log, server);
  AwaitError(sink, "relation \"reading\" does not exist (SQLSTATE 42P01)");
  readings.Add("a", 1);
  server.RunSql(kTables);
  CatchUp(sink);
  server.RunSql("ALTER TABLE newest RENAME COLUMN celsius TO kelvin");
  readings.Add("a", 2);
  AwaitError(sink, "column excluded.celsius does not exist");
  server.RunSql("ALTER TABLE newest RENAME COLUMN kelvin TO celsius");
  CatchUp(sink);
  CHECK(server.RunSql("SELECT count(*) FROM reading") == "2");
  REQUIRE(sink.Close().ok());
  for (const char* end : {"; COMMIT", "; COMMIT; BEGIN", "; ROLLBACK AND CHAIN"}) {
    const Connector ends = Store(readings.log, server, std::string(kStatement) + end);
    AwaitError(ends, "'statement' must not end the transaction");
  }
  // A statement that fails only because there are no records is accepted.
  sink = Store(readings.log, server, "INSERT INTO newest SELECT max(key), 3 FROM records");
  readings.Add("c", 3);
  CatchUp(sink);
  CHECK(server.RunSql("SELECT * FROM newest ORDER BY sensor") == "a|2 c|3");
}

TEST_CASE("invalid PostgreSQL sink options are rejected") {
  Readings readings;
  const absl::Status refused =
      Connector::Start(readings.log, PostgresSink({.connection = "password=s3cret"}),
                       {.name = "a", .topics = {"readings"}})
          .status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK_THAT(refused.ToString(), Catch::Contains("connection string contains a password") &&
                                     Catch::Contains("name must be set") &&
                                     Catch::Contains("'statement' must be set") &&
                                     !Catch::Contains("s3cret"));
}

}  // namespace
}  // namespace eventlog::test
