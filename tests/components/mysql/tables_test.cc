// Tables that the binlog describes incompletely: renamed tables, versioned tables and sequences.
#include <memory>
#include <regex>
#include <string>
#include <utility>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

constexpr char kId[] = "f47ac10b-58cc-4372-a567-0e02b2c3d400";

// Reads from `*position` to the end of the binlog. Returns "u KEY untyped" for each record, and the
// source's warnings.
std::vector<std::string> ReadOn(const MysqlSourceOptions& options, std::string* position) {
  const std::unique_ptr<SourceTask> source = MysqlSource(options);
  REQUIRE(source->Start(*position).ToString() == "OK");
  std::vector<std::string> changes;
  std::string warnings;
  for (SourceRecords read; !read.caught_up;) {
    read = {};
    REQUIRE(source->Poll(absl::Seconds(1), &read).ToString() == "OK");
    if (!read.position.empty()) *position = read.position;
    for (const Record& record : read.records) {
      const auto headers = record.headers.view();
      changes.push_back(std::string(*headers.Last("op")) + " " + record.key.value_or("-") + " " +
                        std::string(headers.Last("untyped").value_or("")));
    }
    warnings += read.warning;
  }
  if (!warnings.empty()) changes.push_back(warnings);
  source->Stop();
  return changes;
}

}  // namespace

TEST_CASE("column types remain known after their table is renamed") {
  const Flavor flavor;
  const SqlServer server(flavor);
  const std::string id = std::string("('") + kId + "', '::1', '10.0.0.1', 'ab', 1)";
  const std::string columns =
      "(id UUID, v6 INET6, v4 INET4, bytes BINARY(4), n INT, PRIMARY KEY(id, v6, v4, bytes))";
  const std::string key =
      std::string(R"({"id":")") + kId + R"(","v6":"::1","v4":"10.0.0.1","bytes":"YWIAAA=="})";
  server.RunSql("CREATE TABLE orders" + columns + "; INSERT INTO orders VALUES " + id);
  const MysqlSourceOptions options = server.options({"shop.*"});
  std::string position;
  CHECK(ReadOn(options, &position) == std::vector<std::string>{"r " + key + " "});

  // A position in the first format has no types. They are added before the next change.
  position = std::regex_replace(position, std::regex(",\"types\":.*"), "}");
  INFO(position);
  REQUIRE(position.find("uuid") == std::string::npos);
  CHECK(ReadOn(options, &position).empty());
  server.RunSql(
      "CREATE TABLE stock(id INT PRIMARY KEY); UPDATE orders SET n = 2;"
      "RENAME TABLE orders TO old;"
      "CREATE TABLE orders(id BINARY(16) PRIMARY KEY, n INT); INSERT INTO orders VALUES ('x', 1);"
      "UPDATE old SET n = 3; DROP TABLE old");
  const auto changes = ReadOn(options, &position);
  REQUIRE(changes.size() == 5);
  CHECK(changes[0] == "u " + key + " ");
  CHECK(changes[1] == R"(c {"id":"eAAAAAAAAAAAAAAAAAAAAA=="} )");
  // The table `old` existed only while the source was stopped.
  CHECK_THAT(changes[2], Catch::EndsWith(R"("bytes":"YWIAAA=="} id,v6,v4,bytes)"));
  CHECK(changes[3] == "t {} ");
  CHECK_THAT(
      changes[4],
      Catch::Contains("shop.old was dropped or renamed before its column types were read: id, v6"));

  // A running source detects that a column has changed its type.
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, options);
  CatchUp(connector);
  server.RunSql("ALTER TABLE orders MODIFY id UUID; UPDATE orders SET n = 2");
  CatchUp(connector);
  CHECK(Changes(log, "shop.orders").back() ==
        R"(u {"id":"78000000-0000-0000-0000-000000000000"} )"
        R"({"id":"78000000-0000-0000-0000-000000000000","n":2})");
}

TEST_CASE("only the current rows of a system-versioned table reach the log") {
  const Flavor flavor;
  const SqlServer server(flavor);
  server.RunSql(
      "CREATE TABLE prices(id INT PRIMARY KEY, n INT) WITH SYSTEM VERSIONING;"
      "INSERT INTO prices VALUES (1, 1), (2, 1); UPDATE prices SET n = 2");
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.*"}));
  CatchUp(connector);
  // Create more tables, and add versioning to one of them.
  server.RunSql(
      "CREATE TABLE dated(id INT PRIMARY KEY, n INT, since TIMESTAMP(6) GENERATED ALWAYS AS ROW "
      "START INVISIBLE, until TIMESTAMP(6) GENERATED ALWAYS AS ROW END INVISIBLE,"
      "PERIOD FOR SYSTEM_TIME(since, until)) WITH SYSTEM VERSIONING;"
      "CREATE TABLE keyless(n INT) WITH SYSTEM VERSIONING;"
      "CREATE TABLE plain(id INT, row_end TIMESTAMP(6) NULL); CREATE TABLE later LIKE plain;"
      "ALTER TABLE later DROP row_end; INSERT INTO later VALUES (1);"
      "INSERT INTO dated(id, n) VALUES (1, 1); UPDATE dated SET n = 2; DELETE FROM dated;"
      "INSERT INTO keyless VALUES (1); UPDATE keyless SET n = 2; DELETE FROM keyless;"
      "INSERT INTO plain(id) VALUES (1);"
      "ALTER TABLE later ADD SYSTEM VERSIONING; UPDATE later SET id = 2;"
      "UPDATE prices SET n = 3 WHERE id = 1; DELETE FROM prices WHERE id = 2;"
      "DELETE HISTORY FROM prices;"
      "CREATE SEQUENCE numbers; SELECT NEXTVAL(numbers)");
  CatchUp(connector);
  CHECK(Changes(log, "shop.prices") ==
        std::vector<std::string>{R"(r {"id":1} {"id":1,"n":2})", R"(r {"id":2} {"id":2,"n":2})",
                                 R"(u {"id":1} {"id":1,"n":3})", R"(d {"id":2} null)"});
  CHECK(Changes(log, "shop.keyless") ==
        std::vector<std::string>{R"(c - {"n":1})", R"(u - {"n":2})", "d - null"});
  const auto dated = Changes(log, "shop.dated");
  REQUIRE(dated.size() == 3);
  CHECK_THAT(dated[0], Catch::StartsWith(R"(c {"id":1} {"id":1,"n":1,"since":"20)"));
  CHECK(dated[2] == R"(d {"id":1} null)");
  CHECK(Changes(log, "shop.plain") == std::vector<std::string>{R"(c - {"id":1,"row_end":null})"});
  CHECK(Changes(log, "shop.later") ==
        std::vector<std::string>{R"(c - {"id":1})", R"(u - {"id":2})"});
  CHECK(!log.DescribeTopic("shop.numbers").ok());

  server.RunSql(
      "CREATE TABLE by_transaction(id INT, a BIGINT UNSIGNED GENERATED ALWAYS AS ROW START,"
      "b BIGINT UNSIGNED GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME(a, b)) "
      "WITH SYSTEM VERSIONING");
  AwaitError(StartSource(log, server.options({"shop.*"}), "another"),
             "shop.by_transaction is versioned by transaction ID");
}

TEST_CASE("a snapshot resumes after its last row without rescanning, even with a composite key") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.RunSql(
      "CREATE TABLE parts(shop INT, name VARCHAR(9), n INT, padding CHAR(200) DEFAULT 'x',"
      "PRIMARY KEY(shop, name, n));"
      "INSERT INTO parts(shop, name, n) SELECT 1, CONCAT('a', seq DIV 100), seq FROM "
      " " +
      Numbers(60000));
  MysqlSourceOptions options = server.options({"shop.parts"});
  const auto rows_read = [&] {
    const std::string row = server.RunSql("SHOW GLOBAL STATUS LIKE 'Handler_read_next'");
    return std::stoi(row.substr(row.find('|') + 1));
  };
  const std::unique_ptr<SourceTask> source = MysqlSource(options);
  std::string position;
  std::size_t records = 0;
  const int before = rows_read();
  for (bool is_done = false; !is_done;) {
    REQUIRE(source->Start(position).ToString() == "OK");
    SourceRecords read;
    REQUIRE(source->Poll(absl::Seconds(1), &read).ToString() == "OK");
    records += read.records.size();
    position = read.position;
    is_done = position.find("\"table\"") == std::string::npos;
    source->Stop();
  }
  CHECK(records == 60'000);
  // The server may read ahead after each restart, but must not rescan all earlier rows.
  CHECK(rows_read() - before < 180'000);
}

TEST_CASE("a snapshot misses no row if the order of its key changes while it is interrupted") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.Execute(
      "CREATE TABLE codes(id VARCHAR(9) PRIMARY KEY) COLLATE utf8mb4_general_ci;"
      "INSERT INTO codes SELECT CONCAT(IF(seq % 2, 'a', 'B'), seq) FROM " +
      Numbers(6000));
  MysqlSourceOptions options = server.options({"shop.codes"});
  options.max_write_bytes = 64 << 10;
  const std::unique_ptr<SourceTask> source = MysqlSource(options);
  SourceRecords first;
  REQUIRE(source->Start("").ok());
  REQUIRE(source->Poll(absl::Seconds(1), &first).ok());
  source->Stop();
  REQUIRE(first.records.size() < 3000);
  server.Execute("ALTER TABLE codes CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin");
  const auto changes = ReadOn(options, &first.position);
  CHECK(changes.size() == 6001);
  CHECK_THAT(changes.back(), Catch::Contains("the key of shop.codes has changed"));
}

TEST_CASE("a unique index is the key in the snapshot if it is the key in the binlog") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.Execute(
      "CREATE TABLE codes(a INT UNIQUE, b INT NOT NULL, c INT NOT NULL, UNIQUE z(c, b));"
      "INSERT INTO codes VALUES (1, 2, 3)");
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.*"}));
  CatchUp(connector);
  server.Execute("DELETE FROM codes");
  CatchUp(connector);
  CHECK(Changes(log, "shop.codes") ==
        std::vector<std::string>{R"(r {"c":3,"b":2} {"a":1,"b":2,"c":3})",
                                 R"(d {"c":3,"b":2} null)"});
}

TEST_CASE("a topic is named after its table, with invalid characters escaped") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.RunSql(
      "CREATE TABLE `order items`(id INT PRIMARY KEY); CREATE TABLE größen(id INT PRIMARY KEY);"
      "CREATE TABLE stock(id INT PRIMARY KEY); INSERT INTO `order items` VALUES (1);"
      "INSERT INTO größen VALUES (1); INSERT INTO stock VALUES (1)");
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.*"}));
  CatchUp(connector);
  for (const std::string topic : {"shop.order_20items", "shop.gr_c3_b6_c3_9fen", "shop.stock"}) {
    CHECK(Changes(log, topic).size() == 1);
  }

  // A `transform` sees the unescaped table name.
  const auto rename = [](Record& record) {
    if (record.topic == "shop.order items") record.topic = "items";
    return true;
  };
  auto renaming = Must(Connector::Start(log, MysqlSource(server.options({"shop.order items"})),
                                        {.name = "renaming", .transform = rename}));
  CatchUp(renaming);
  CHECK(Changes(log, "items").size() == 1);
}

}  // namespace eventlog::test
