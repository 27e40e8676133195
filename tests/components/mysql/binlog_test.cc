// Changes that are missing from the binlog: the source reports them, and can be told to skip them.
#include <memory>
#include <regex>
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

// Returns the GTID that the error suggests skipping.
std::string TransactionOf(const std::string& error) {
  std::smatch found;
  INFO(error);
  REQUIRE(std::regex_search(error, found, std::regex("skip_transactions = \\[\"([^\"]+)\"")));
  return found[1];
}

}  // namespace

TEST_CASE("the MySQL source rejects a server whose binlog filters exclude the captured tables") {
  FOR_EACH_FLAVOR();
  Log log = *Log::Open({.memory = true});
  const auto refuses = [&](const SqlServer& server, const std::string& table,
                           const std::string& words) {
    AwaitError(StartSource(log, server.options({table}), table), words);
  };
  {
    const SqlServer server(flavor, {"--binlog-ignore-db=shop", "--binlog-ignore-db=other"});
    refuses(server, "shop.*",
            "binlog_ignore_db keeps the changes of database shop out of the binlog");
    server.RunSql("CREATE TABLE orders(id INT PRIMARY KEY); CREATE DATABASE stock");
    refuses(server, "*.orders",
            "binlog_ignore_db keeps the changes of database shop out of the binlog");
    Connector connector = StartSource(log, server.options({"stock.*", "*.parts"}));
    CatchUp(connector);
  }
  const SqlServer server(flavor, {"--binlog-do-db=stock"});
  refuses(server, "shop.orders",
          "binlog_do_db keeps the changes of database shop out of the binlog");
}

TEST_CASE("the MySQL source rejects a replica that does not log replicated changes") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor, {"--log-slave-updates=OFF"});
  server.RunSql("CREATE TABLE orders(id INT PRIMARY KEY)");
  const std::unique_ptr<SourceTask> source = MysqlSource(server.options({"shop.orders"}));
  REQUIRE(source->Start("").ToString() == "OK");
  for (SourceRecords read; !read.caught_up;) {
    read = {};
    REQUIRE(source->Poll(absl::Seconds(1), &read).ToString() == "OK");
  }
  // With MariaDB, this simulates the first replicated change. MySQL does not connect yet.
  server.Execute(flavor.is_mariadb() ? "SET GLOBAL gtid_slave_pos = '1-9-5'"
                                     : "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1'");
  const auto names_setting = Catch::Contains(flavor.is_mariadb() ? "needs log_slave_updates=ON"
                                                                 : "needs log_replica_updates=ON");
  SourceRecords read;
  CHECK_THAT(source->Poll(absl::Seconds(1), &read).ToString(), names_setting);
  source->Stop();

  // The server has a primary, but does not connect to it.
  if (flavor.is_mariadb()) {
    server.Execute(
        "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_USER = 'a'; START SLAVE SQL_THREAD");
  }
  CHECK_THAT(source->Start("").ToString(), names_setting);
  source->Stop();
  server.Execute(flavor.is_mariadb() ? "STOP SLAVE" : "RESET REPLICA ALL");
  CHECK(source->Start("").ToString() == "OK");
  source->Stop();
}

TEST_CASE("a statement-based binlog event is an error only if it changes a captured table") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.RunSql(
      "CREATE TABLE orders(id INT PRIMARY KEY); CREATE DATABASE tools;"
      "CREATE TABLE tools.sums(id INT PRIMARY KEY)");
  Log log = *Log::Open({.memory = true});
  const MysqlSourceOptions options = server.options({"shop.*"});
  {
    Connector connector = StartSource(log, options);
    CatchUp(connector);
    CHECK(server.RunSql(
              "SET binlog_format = STATEMENT;"
              "REPLACE INTO tools.sums SELECT id + 1 FROM orders;"
              "/* nightly */ INSERT INTO `tools`.`sums` VALUES (2), (3);"
              "UPDATE tools.sums SET id = 5 WHERE id = 3;"
              "SELECT seq FROM " +
              Numbers(30'000) +
              " WHERE seq > 9 INTO OUTFILE 'rows';"
              "LOAD DATA INFILE 'rows' INTO TABLE tools.sums;"
              "USE tools; DELETE FROM sums; CREATE TABLE copy SELECT * FROM shop.orders") == "");
    server.RunSql("INSERT INTO orders VALUES (1)");
    CatchUp(connector);
  }
  // Changes before such a statement still reach the log.
  server.RunSql("INSERT INTO orders VALUES (2); SET binlog_format = STATEMENT; DELETE FROM orders");
  const std::string error =
      AwaitError(StartSource(log, options),
                 "row changes in shop.orders: the binlog contains an SQL statement");
  CHECK(Changes(log, "shop.orders") ==
        std::vector<std::string>{R"(c {"id":1} {"id":1})", R"(c {"id":2} {"id":2})"});

  MysqlSourceOptions skipping = options;
  skipping.skip_transactions = {TransactionOf(error)};
  {
    Connector connector = StartSource(log, skipping);
    CatchUp(connector);
  }
  Connector connector = StartSource(log, options);  // the position is now past the statement
  server.RunSql("INSERT INTO orders VALUES (3)");
  CatchUp(connector);
  CHECK(Changes(log, "shop.orders").size() == 3);

  // The binlog does not contain the rows of a table that was created this way.
  server.RunSql("SET binlog_format = STATEMENT; CREATE TABLE copy SELECT * FROM orders");
  AwaitError(connector, "row changes in shop.copy: the binlog contains an SQL statement");

  skipping.skip_transactions = {"0-1"};
  CHECK(absl::IsInvalidArgument(MysqlSource(skipping)->CheckOptions()));
}

TEST_CASE("a transaction reaches the log although the same poll then finds an error") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.RunSql("CREATE TABLE orders(id INT PRIMARY KEY)");
  Log log = *Log::Open({.memory = true});
  {
    Connector connector = StartSource(log, server.options({"shop.orders"}));
    CatchUp(connector);
  }
  // A poll continues after a transaction if the socket has more data. The server sends the long
  // statement while the source is converting the many rows.
  server.RunSql("INSERT INTO orders SELECT seq FROM " + Numbers(5000) +
                "; SET binlog_format = STATEMENT;"
                "DELETE FROM orders WHERE id < LENGTH('" +
                std::string(100'000, '.') + "')");
  AwaitError(StartSource(log, server.options({"shop.orders"})), "contains an SQL statement");
  CHECK(Changes(log, "shop.orders").size() == 5000);
}

TEST_CASE("the MySQL source reports a binlog incident and can skip past it") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor,
                         {"--max-binlog-stmt-cache-size=4096", "--binlog-stmt-cache-size=4096"});
  server.RunSql(
      "CREATE TABLE notes(text VARCHAR(1000)) ENGINE=MyISAM; INSERT INTO notes VALUES ('a')");
  Log log = *Log::Open({.memory = true});
  MysqlSourceOptions options = server.options({"shop.notes"});
  Connector connector = StartSource(log, options);
  CatchUp(connector);
  CHECK_THAT(server.RunSql("INSERT INTO notes SELECT REPEAT('x', 900) FROM " + Numbers(100)),
             Catch::Contains("max_binlog_stmt_cache_size"));
  const std::string error =
      AwaitError(connector, "the server has made changes that are not in its binlog");
  CHECK(connector.Close().ok());
  server.RunSql("INSERT INTO notes VALUES ('b')");
  options.skip_transactions = {TransactionOf(error)};
  Connector again = StartSource(log, options);
  CatchUp(again);
  CHECK(Changes(log, "shop.notes") ==
        std::vector<std::string>{R"(r - {"text":"a"})", R"(c - {"text":"b"})"});
}

}  // namespace eventlog::test
