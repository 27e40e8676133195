// Changes for which the binlog has no row events.
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "support/catch.h"

namespace eventlog::test {

TEST_CASE("TRUNCATE and DROP TABLE give a record, and other rewrites a warning") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.Execute(
      "CREATE TABLE stock(id INT PRIMARY KEY); CREATE TABLE other LIKE stock;"
      "CREATE TABLE parts(id INT PRIMARY KEY) PARTITION BY HASH(id) PARTITIONS 2");
  Log log = *Log::Open({.memory = true});
  const auto run = [&](const std::string& statements) {
    Connector connector = StartSource(log, server.options({"shop.sto*", "shop.parts"}));
    CatchUp(connector);
    server.Execute(statements);
    CatchUp(connector);
    return connector.Describe().warning;
  };
  CHECK(run("INSERT INTO stock VALUES (1); TRUNCATE other; TRUNCATE /* all */ TABLE `shop`.stock")
            .empty());
  CHECK(run("CREATE TEMPORARY TABLE stock(n INT); TRUNCATE stock; DROP TABLE stock;"
            "INSERT INTO stock VALUES (2); DROP TABLE other, stock")
            .empty());
  CHECK(Changes(log, "shop.stock") == std::vector<std::string>{R"(c {"id":1} {"id":1})", "t {} {}",
                                                               R"(c {"id":2} {"id":2})",
                                                               "t {} {}"});
  CHECK(!log.DescribeTopic("shop.other").ok());
  CHECK_THAT(run("ALTER TABLE parts TRUNCATE PARTITION p0"), Catch::Contains("shop.parts"));
  CHECK_THAT(run("DROP DATABASE shop"), Catch::Contains("shop.*"));
}

TEST_CASE("a cascading foreign key is captured, or else rejected or reported") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.Execute(
      "CREATE TABLE orders(id INT PRIMARY KEY); INSERT INTO orders VALUES (1);"
      "CREATE TABLE notes(id INT PRIMARY KEY, at TIMESTAMP NULL ON UPDATE CURRENT_TIMESTAMP"
      " COMMENT 'ON DELETE CASCADE', FOREIGN KEY (id) REFERENCES orders(id));"
      "CREATE USER reader; GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO reader");
  Log log = *Log::Open({.memory = true});
  MysqlSourceOptions options = server.options({"shop.*"});
  options.user = "reader";
  Connector connector = StartSource(log, options);
  CatchUp(connector);
  CHECK(connector.Describe().warning.empty());
  server.Execute(
      "CREATE TABLE items(id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES orders(id) ON DELETE "
      "CASCADE); INSERT INTO items VALUES (1); DELETE FROM orders");
  CatchUp(connector);
  if (Changes(log, "shop.items").back() == R"(d {"id":1} null)") {  // since MySQL 9.6
    CHECK(connector.Describe().warning.empty());
    Connector another = StartSource(log, options, "another");
    return CatchUp(another);
  }
  CHECK_THAT(connector.Describe().warning, Catch::Contains("change rows of shop.items, and"));
  REQUIRE(connector.Close().ok());
  connector = StartSource(log, options);
  CatchUp(connector);
  CHECK_THAT(connector.Describe().warning, Catch::Contains("change rows of shop.items, and"));
  AwaitError(StartSource(log, options, "another"), "allow_cascades");
  options.allow_cascades = true;
  Connector allowed = StartSource(log, options, "allowed");
  CatchUp(allowed);
  CHECK(allowed.Describe().warning.empty());
}

}  // namespace eventlog::test
