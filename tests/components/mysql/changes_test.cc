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

TEST_CASE("the MySQL source writes a record for each row change") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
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

TEST_CASE("an interrupted MySQL source resumes with the next change") {
  FOR_EACH_FLAVOR();
  const SqlServer server(
      flavor, {flavor.is_mariadb() ? "--log-bin-compress" : "--binlog-transaction-compression"});
  server.RunSql(
      "CREATE TABLE counters(id INT PRIMARY KEY, n INT, padding CHAR(200) DEFAULT 'x');"
      "CREATE TABLE more LIKE counters;"
      "INSERT INTO counters(id, n) SELECT seq * 2, 0 FROM " +
      Numbers(1000) +
      ";"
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
