// Closes the source's connection at each message of the protocol in turn. By default only a sample
// is run; EVENTLOG_DISCONNECT_EVERY=1 runs all.
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/failing_proxy.h"

namespace eventlog::test {
namespace {

TEST_CASE("the MySQL source delivers each change once, whenever it is disconnected") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor);
  REQUIRE(server
              .RunSql("CREATE DATABASE IF NOT EXISTS shop; CREATE TABLE shop.t(id INT PRIMARY KEY, "
                      "a TEXT CHARSET latin1, b TEXT CHARSET sjis, c ENUM('x') CHARSET latin2)")
              .empty());
  const auto row = [](const std::string& op, const std::string& id) {
    return op + R"( {"id":)" + id + R"(} {"id":)" + id + R"(,"a":"ä","b":"あ","c":"x"})";
  };
  const auto insert = [&](const std::string& id) {
    server.RunSql("INSERT INTO shop.t VALUES (" + id + ", _utf8mb4'ä', _utf8mb4'あ', 'x')");
  };
  MysqlSourceOptions options = server.options({"shop.t"});
  options.host = server.path("proxy");
  const auto every = static_cast<int>(FromEnvironment("EVENTLOG_DISCONNECT_EVERY", 7));
  int dropped = 0;
  for (bool has_failed = true; has_failed;) {
    const FailingProxy proxy(options.host, server.socket(), dropped += every);
    server.RunSql("DELETE FROM shop.t");
    insert("1");
    Log log = *Log::Open({.memory = true});
    CAPTURE(dropped);
    for (const char* id : {"2", "3"}) {
      Connector source = StartSource(log, options);
      CatchUp(source);
      insert(id);
      CatchUp(source);
    }
    REQUIRE(Changes(log, "shop.t") == std::vector{row("r", "1"), row("c", "2"), row("c", "3")});
    has_failed = proxy.has_failed();
  }
  CHECK(dropped > 50);
}

}  // namespace
}  // namespace eventlog::test
