// Errors that block the source: it reports the cause, skips nothing, and resumes once it is fixed.
#include <fstream>
#include <string>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

// The server keeps the binlogs as long as it believes that a replica is reading them.
void PurgeTo(const SqlServer& server, const std::string& file) {
  for (int i = 0; i < 100 && !server.RunSql("SHOW BINARY LOGS").starts_with(file); ++i) {
    server.RunSql("PURGE BINARY LOGS TO '" + file + "'");
    absl::SleepFor(absl::Milliseconds(50));
  }
  REQUIRE(server.RunSql("SHOW BINARY LOGS").starts_with(file));
}

}  // namespace

TEST_CASE("the MySQL source continues after the binlogs that it has read are purged") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  server.Execute("CREATE TABLE stock(id INT PRIMARY KEY)");
  Log log = *Log::Open({.memory = true});
  for (const std::string id : {"2", "3"}) {
    Connector connector = StartSource(log, server.options({"shop.stock"}));
    CatchUp(connector);
    server.Execute("INSERT INTO stock VALUES (" + id + "); FLUSH BINARY LOGS");
    CatchUp(connector);
    REQUIRE(connector.Close().ok());
    PurgeTo(server, "binlog.00000" + id);
  }
  CHECK(Changes(log, "shop.stock").size() == 2);
}

TEST_CASE("the MySQL source retries until its password, privileges and settings are valid") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor, {"--binlog-format=MIXED", "--binlog-row-metadata=MINIMAL"});
  server.RunSql(
      "CREATE TABLE stock(id INT PRIMARY KEY); INSERT INTO stock VALUES (1);"
      "CREATE USER reader IDENTIFIED BY 'right-word'");
  Log log = *Log::Open({.memory = true});
  MysqlSourceOptions options = server.options({"shop.stock"});
  options.user = "reader";
  options.password_file = server.path("password");
  Connector connector = StartSource(log, options);
  AwaitError(connector, options.password_file);
  std::ofstream(options.password_file) << "wrong-word\n";
  const std::string error = AwaitError(connector, "Access denied for user 'reader'");
  CHECK_THAT(error, !Catch::Contains("wrong-word"));
  std::ofstream(options.password_file) << "right-word\n";
  AwaitError(connector,
             "it has log_bin=1, binlog_format=MIXED, binlog_row_image=FULL and "
             "binlog_row_metadata=MINIMAL");
  server.RunSql("SET GLOBAL binlog_format = ROW; SET GLOBAL binlog_row_metadata = FULL");
  AwaitError(connector, "Access denied; you need");
  server.RunSql("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO reader");
  AwaitError(connector,
             "table shop.stock does not exist, or the user has no SELECT privilege on it");
  server.RunSql("GRANT SELECT ON shop.* TO reader");
  for (int i = 0; i < 1'000 && connector.Describe().records == 0; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(Changes(log, "shop.stock") == std::vector<std::string>{R"(r {"id":1} {"id":1})"});

  // Close does not wait for an unresponsive server.
  server.Signal(SIGSTOP);
  absl::SleepFor(absl::Milliseconds(1'200));
  CHECK(connector.Close().ok());
}

TEST_CASE("the MySQL source stops at changes that are missing from the binlog") {
  FOR_EACH_FLAVOR();
  SqlServer server(flavor);
  server.RunSql("CREATE TABLE stock(id INT PRIMARY KEY, n INT)");
  Log log = *Log::Open({.memory = true});
  const auto fails_with = [&](const std::string& name, const std::string& statements,
                              const std::string& words) {
    INFO(statements);
    Connector connector = StartSource(log, server.options({"shop.stock"}), name);
    CatchUp(connector);
    server.RunSql(statements);
    AwaitError(connector, words);
  };
  fails_with("statement", "SET binlog_format = STATEMENT; INSERT INTO stock VALUES (1, 1)",
             "whose binlog_format is not ROW executed INSERT");
  fails_with("image", "SET binlog_row_image = MINIMAL; UPDATE stock SET n = 2",
             "whose binlog_row_image is not FULL");
  fails_with("xa",
             "XA START 'a'; INSERT INTO stock VALUES (2, 2); XA END 'a'; XA PREPARE 'a';"
             "XA COMMIT 'a'",
             "an XA transaction");

  Connector one_phase = StartSource(log, server.options({"shop.stock"}), "one-phase");
  CatchUp(one_phase);
  server.Execute(
      "XA START 'b'; INSERT INTO stock VALUES (9, 9); XA END 'b'; XA COMMIT 'b' ONE PHASE");
  CatchUp(one_phase);
  CHECK(Changes(log, "shop.stock").back() == R"(c {"id":9} {"id":9,"n":9})");
  REQUIRE(one_phase.Close().ok());

  // Binlogs that were purged before they were read.
  Connector(StartSource(log, server.options({"shop.stock"}), "purged"))
      .CatchUp(absl::Seconds(20))
      .IgnoreError();
  server.RunSql(
      "INSERT INTO stock VALUES (3, 3); FLUSH BINARY LOGS; INSERT INTO stock VALUES (4, 4);"
      "FLUSH BINARY LOGS");
  PurgeTo(server, "binlog.000003");
  const Connector purged = StartSource(log, server.options({"shop.stock"}), "purged");
  AwaitError(purged, "the server has deleted binlogs that were not read yet");
}

TEST_CASE("the MySQL source detects that the database was restored from a backup") {
  FOR_EACH_FLAVOR();
  SqlServer server(flavor);
  server.RunSql("CREATE TABLE stock(id INT PRIMARY KEY); INSERT INTO stock VALUES (1)");
  server.Save();
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.stock"}));
  CatchUp(connector);
  server.RunSql("INSERT INTO stock VALUES (2); INSERT INTO stock VALUES (3)");
  CatchUp(connector);
  server.Restore();
  AwaitError(connector, "the database was restored from a backup");
  // These new transactions reuse the same GTIDs.
  absl::SleepFor(absl::Seconds(1));
  server.RunSql(
      "INSERT INTO stock VALUES (4); INSERT INTO stock VALUES (5); INSERT INTO stock VALUES (6)");
  CHECK_THAT(connector.CatchUp(absl::Milliseconds(500)).ToString(),
             Catch::Contains("the database was restored from a backup"));
  CHECK(Changes(log, "shop.stock").size() == 3);

  Connector again = StartSource(log, server.options({"shop.stock"}), "again");
  CatchUp(again);
  CHECK(Changes(log, "shop.stock").size() == 7);
}

}  // namespace eventlog::test
