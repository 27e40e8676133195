// Features that only MySQL has.
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "support/catch.h"

namespace eventlog::test {

TEST_CASE("a MySQL source continues when the server's binlog settings change") {
  FOR_EACH_MYSQL();
  const SqlServer server(flavor);
  server.Execute("CREATE TABLE stock(id INT PRIMARY KEY)");
  Log log = *Log::Open({.memory = true});
  std::vector<std::string> settings = {"SET binlog_transaction_compression = ON",
                                       "SET GLOBAL binlog_checksum = NONE",
                                       "SET binlog_rows_query_log_events = ON"};
  if (!flavor.has_mysql_gtids) {
    settings.emplace_back(
        "SET GLOBAL enforce_gtid_consistency = ON; SET GLOBAL gtid_mode = OFF_PERMISSIVE;"
        "SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = ON");
  }
  settings.insert(settings.end(), {"SET gtid_next = 'AUTOMATIC:repair'", "DO 1", "DO 2"});
  std::vector<std::string> expected;
  for (const std::string& setting : settings) {
    INFO(setting);
    Connector connector = StartSource(log, server.options({"shop.stock"}));
    CatchUp(connector);
    const std::string id = std::to_string(expected.size());
    server.Execute(setting + "; INSERT INTO stock VALUES (" + id + ")");
    expected.push_back("c {\"id\":" + id + "} {\"id\":" + id + "}");
    CatchUp(connector);
    REQUIRE(Changes(log, "shop.stock") == expected);
  }
}

TEST_CASE("partial JSON updates stop a MySQL source with an error") {
  FOR_EACH_MYSQL();
  const SqlServer server(flavor);
  server.Execute(R"(CREATE TABLE notes(id INT PRIMARY KEY, d JSON);
      INSERT INTO notes VALUES (1, JSON_OBJECT('a', 'one', 'b', REPEAT('x', 200))))");
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.notes"}));
  CatchUp(connector);
  server.Execute(
      "SET binlog_row_value_options = PARTIAL_JSON; UPDATE notes SET d = JSON_SET(d, '$.a', 'b')");
  AwaitError(connector, "binlog_row_value_options is PARTIAL_JSON");
  server.Execute("SET GLOBAL binlog_row_value_options = PARTIAL_JSON");
  AwaitError(connector, "the server needs binlog_row_value_options=''");
}

}  // namespace eventlog::test
