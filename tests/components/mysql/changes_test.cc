// Tests of the records that the source writes for snapshot rows and for changes.
#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

constexpr char kTypes[] = R"(
CREATE TABLE types(id BIGINT UNSIGNED PRIMARY KEY,
  tiny TINYINT, small SMALLINT UNSIGNED, medium MEDIUMINT, normal INT ZEROFILL, big BIGINT,
  amount DECIMAL(20, 9), whole DECIMAL(5, 0) ZEROFILL, share DECIMAL(4, 4), single FLOAT,
  twice DOUBLE, fixed FLOAT(7, 2), bits BIT(10), year YEAR, day DATE, clock TIME(3),
  moment DATETIME(1), instant TIMESTAMP(6) NULL, letters CHAR(10),
  old VARCHAR(300) CHARACTER SET latin1,
  japanese VARCHAR(20) CHARACTER SET sjis, wide VARCHAR(20) CHARACTER SET utf16,
  modern VARCHAR(20) COLLATE utf8mb4_uca1400_ai_ci, essay TEXT, bytes BINARY(16),
  some_bytes VARBINARY(20), lump MEDIUMBLOB, packed TEXT COMPRESSED,
  packed_too VARCHAR(2000) COMPRESSED,
  size ENUM('small', 'größer'), colours SET('red', 'green', 'blue'), document JSON, place POINT,
  code UUID, address INET6, old_address INET4, sum INT AS (tiny + 1) VIRTUAL,
  stored INT AS (tiny + 1) STORED, hidden INT INVISIBLE DEFAULT 5);
INSERT INTO types(id) VALUES (0);
INSERT INTO types VALUES (18446744073709551615,
  -128, 65535, -8388608, 42, -9223372036854775808,
  -1234567890.012345678, 7, 0.0512, 3.14159274, 1e-7, 12.5, b'1000000101', 2026,
  '2026-12-21', '-01:02:03.45',
  '2026-12-21 09:30:00.5', '2026-12-21 09:30:00.000001', 'a"b\\', 'é€', '日本', 'ü', '😀', 'two
lines', 'ab', x'00ff', x'010203', REPEAT('ab', 500), REPEAT('xyz', 300),
  'größer', 'red,blue', '{"a": 1}', POINT(1, 2),
  'f47ac10b-58cc-4372-a567-0e02b2c3d400', '::ffff:1.2.3.4', '10.0.0.1', DEFAULT, DEFAULT);
INSERT INTO types(id, year, day, clock, moment, instant, amount, letters, size, colours)
  VALUES (1, 0, '0000-00-00', '838:59:59',
  '0000-00-00 00:00:00', '0000-00-00 00:00:00', 0.5, '', '', '');
)";

// Reads all records by calling the source task directly. After every third poll, stops the task,
// calls `interrupt` and restarts it.
std::vector<Record> ReadAll(MysqlSourceOptions options, const std::function<void(int)>& interrupt) {
  const std::unique_ptr<SourceTask> source = MysqlSource(std::move(options));
  std::vector<Record> records;
  std::string position;
  REQUIRE(source->Start(position).ToString() == "OK");
  for (int call = 0; call < 10'000; ++call) {
    SourceRecords read;
    const absl::Status polled = source->Poll(absl::Seconds(1), &read);
    INFO(polled);
    REQUIRE(polled.ok());
    std::move(read.records.begin(), read.records.end(), std::back_inserter(records));
    if (read.position.empty() && read.caught_up) break;
    if (!read.position.empty()) position = read.position;
    if (call % 3 != 0) continue;
    source->Stop();
    interrupt(call);
    REQUIRE(source->Start(position).ToString() == "OK");
  }
  source->Stop();
  return records;
}

// Replays the changes and checks each before image. Returns the remaining rows, as "1|5 2|7".
std::string Replay(const std::vector<Record>& records) {
  std::map<int, std::string> rows;
  for (const Record& record : records) {
    const auto headers = record.headers.view();
    const int id = nlohmann::json::parse(*record.key)["id"];
    INFO(*headers.Last("op") << " " << *record.key << " " << record.value.value_or("null"));
    const auto before = headers.Last("before");
    if (before.has_value() && rows.contains(id)) CHECK(rows[id] == *before);
    if (!before.has_value()) CHECK(!rows.contains(id));
    rows.erase(id);
    if (record.value.has_value()) rows[id] = *record.value;
  }
  std::string left;
  for (const auto& [id, row] : rows) {
    left += (left.empty() ? "" : " ") + std::to_string(id) + "|" +
            std::to_string(nlohmann::json::parse(row)["n"].get<int>());
  }
  return left;
}

}  // namespace

TEST_CASE("a column value has the same JSON in the snapshot and in the binlog") {
  const MariaDbServer server({"--sql-mode="});
  CHECK(server.RunSql(kTypes) == "");
  // VECTOR exists since MariaDB 11.7.
  const bool has_vectors = server.RunSql(
                               "ALTER TABLE types ADD COLUMN meaning VECTOR(2);"
                               "UPDATE types SET meaning = x'0000803f00000040'") == "";
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.types", "shop.copy"}));
  // There is no table `copy` yet.
  AwaitError(connector, "table shop.copy does not exist");
  server.RunSql("CREATE TABLE copy LIKE types");
  CatchUp(connector);
  CHECK(server.RunSql("INSERT INTO copy SELECT * FROM types") == "");
  CatchUp(connector);
  const auto first = Changes(log, "shop.types");
  auto changed = Changes(log, "shop.copy");
  REQUIRE(first.size() == 3);
  REQUIRE(changed.size() == 3);
  for (std::size_t i = 0; i < first.size(); ++i) CHECK(first[i].substr(1) == changed[i].substr(1));
  for (const std::string part :
       {R"({"id":18446744073709551615,"tiny":-128,"small":65535,"medium":-8388608,"normal":42,)"
        R"("big":-9223372036854775808,"amount":-1234567890.012345678,"whole":7,"share":0.0512,)"
        R"("single":3.1415927,"twice":1e-07,"fixed":12.5,"bits":517,"year":2026,)"
        R"("day":"2026-12-21","clock":"-01:02:03.450","moment":"2026-12-21T09:30:00.5",)"
        R"("instant":"2026-12-21T09:30:00.000001Z","letters":"a\"b\\","old":"é€",)"
        R"("japanese":"日本","wide":"ü","modern":"😀","essay":"two\nlines",)"
        R"("bytes":"YWIAAAAAAAAAAAAAAAAAAA==","some_bytes":"AP8=","lump":"AQID","packed":"abab)",
        R"(bab","packed_too":"xyzx)",
        R"(yz","size":"größer","colours":"red,blue","document":"{\"a\": 1}",)"
        R"("place":"AAAAAAEBAAAAAAAAAAAA8D8AAAAAAAAAQA==",)"
        R"("code":"f47ac10b-58cc-4372-a567-0e02b2c3d400","address":"::ffff:1.2.3.4",)"
        R"("old_address":"10.0.0.1","sum":-127,"stored":-127,"hidden":5)"}) {
    CHECK_THAT(changed[2], Catch::Contains(part));
  }
  if (has_vectors) CHECK_THAT(changed[2], Catch::Contains(R"("meaning":"AACAPwAAAEA=")"));
}

TEST_CASE("the MariaDB source writes a record for each row change") {
  const MariaDbServer server;
  Log log = *Log::Open({.memory = true});
  server.RunSql(
      "CREATE TABLE stock(id INT PRIMARY KEY, n INT); INSERT INTO stock VALUES (1, 0), (2, 0)");
  server.RunSql("CREATE TABLE notes(text VARCHAR(20)); INSERT INTO notes VALUES ('x'), ('x')");
  server.RunSql(
      "CREATE TABLE pairs(a INT, b VARCHAR(9), PRIMARY KEY(b, a)); CREATE TABLE other(a INT)");
  MysqlSourceOptions options = server.options({"shop.stock", "shop.notes", "shop.p*"});
  options.topic_prefix = "db.";
  Connector connector = StartSource(log, options);
  CatchUp(connector);
  server.RunSql(
      "BEGIN; UPDATE stock SET n = 1 WHERE id = 1; SAVEPOINT s; DELETE FROM stock; ROLLBACK TO s;"
      "UPDATE stock SET id = 3 WHERE id = 2; COMMIT; BEGIN; DELETE FROM stock; ROLLBACK;"
      "ALTER TABLE stock ADD COLUMN note TEXT FIRST, CHANGE n count BIGINT;"
      "INSERT INTO stock VALUES ('new', 4, 5); DELETE FROM stock WHERE id = 1;"
      "INSERT INTO other VALUES (1); DELETE FROM notes LIMIT 1; INSERT INTO pairs VALUES (1, 'x');"
      "XA START 'a'; INSERT INTO other VALUES (2); XA END 'a'; XA PREPARE 'a'; XA COMMIT 'a'");
  CatchUp(connector);
  CHECK(Changes(log, "db.shop.stock") ==
        std::vector<std::string>{
            R"(r {"id":1} {"id":1,"n":0})", R"(r {"id":2} {"id":2,"n":0})",
            R"(u {"id":1} {"id":1,"n":1})", R"(d {"id":2} null)", R"(c {"id":3} {"id":3,"n":0})",
            R"(c {"id":4} {"note":"new","id":4,"count":5})", R"(d {"id":1} null)"});
  CHECK(Changes(log, "db.shop.notes") ==
        std::vector<std::string>{R"(r - {"text":"x"})", R"(r - {"text":"x"})", "d - null"});
  CHECK(Changes(log, "db.shop.pairs") ==
        std::vector<std::string>{R"(c {"b":"x","a":1} {"a":1,"b":"x"})"});
  CHECK(!log.DescribeTopic("db.shop.other").ok());

  // A second connector, without the initial snapshot.
  options.snapshot = false;
  options.topic_prefix = "later.";
  {
    Connector later = StartSource(log, options, "later");
    CatchUp(later);
  }
  server.RunSql("UPDATE stock SET count = 6 WHERE id = 4");
  Connector later = StartSource(log, options, "later");
  CatchUp(later);
  CHECK(Changes(log, "later.shop.stock") ==
        std::vector<std::string>{R"(u {"id":4} {"note":"new","id":4,"count":6})"});
}

TEST_CASE("an interrupted MariaDB source resumes with the next change") {
  const MariaDbServer server;
  server.RunSql(
      "CREATE TABLE counters(id INT PRIMARY KEY, n INT, padding CHAR(200) DEFAULT 'x');"
      "CREATE TABLE more LIKE counters;"
      "INSERT INTO counters(id, n) SELECT seq * 2, 0 FROM seq_1_to_1000;"
      "INSERT INTO more SELECT id + 10000, n, padding FROM counters");
  MysqlSourceOptions options = server.options({"shop.*"});
  options.max_write_bytes = 64 << 10;
  int changes = 0;
  const auto records = ReadAll(options, [&](int call) {
    if (++changes > 15) return;
    const std::string id = std::to_string(call % 4 * 500 + 1);
    // Change rows both before and after the snapshot position. The last statement exceeds one
    // write.
    server.RunSql("INSERT INTO counters(id, n) VALUES (" + id +
                  ", 0) ON DUPLICATE KEY UPDATE n = n + 1;"
                  "DELETE FROM counters WHERE id = " +
                  std::to_string(call * 20 + 2) +
                  ";"
                  "UPDATE more SET n = n + 1 WHERE id % 7 = " +
                  std::to_string(call % 7) +
                  ";"
                  "UPDATE counters SET n = n + 1");
  });
  CHECK(changes > 15);
  const std::string rows =
      server.RunSql("SELECT id, n FROM counters UNION SELECT id, n FROM more ORDER BY id");
  CHECK((Replay(records) == rows));
}

}  // namespace eventlog::test
