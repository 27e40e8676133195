#include "connect/mysql/statement.h"

#include <string>

#include "absl/strings/str_join.h"
#include "support/catch.h"

namespace eventlog::test {

TEST_CASE("ReadStatement finds the tables that a statement changes") {
  const auto tables = [](const std::string& text) {
    const mysql::Statement statement = mysql::ReadStatement(text, "shop");
    return (statement.has_known_tables ? "" : "? ") + absl::StrJoin(statement.tables, " ");
  };
  CHECK(tables("INSERT INTO orders VALUES (1)") == "shop.orders");
  CHECK(tables("insert low_priority ignore `a``b` . `c d`(x) SELECT * FROM orders") == "a`b.c d");
  CHECK(tables("REPLACE /* INTO a */ tools.sums SET a = 1") == "tools.sums");
  CHECK(tables("/*!40001 INSERT */ -- INTO a\n INTO b # c\nVALUES ('x')") == "shop.b");
  CHECK(tables("UPDATE a JOIN tools.b ON a.id = b.id, \"c\" SET a.n = d.n") ==
        "shop.a tools.b a.id b.id shop.c");
  CHECK(tables("DELETE FROM tools.a ORDER BY n LIMIT 1") == "tools.a");
  CHECK(tables("DELETE a.*, b FROM a JOIN b WHERE c") == "shop.a shop.b shop.a shop.b");
  CHECK(tables(R"(LOAD DATA INFILE 'INTO \' TABLE x' INTO TABLE größen FIELDS)") == "shop.größen");
  CHECK(tables("CREATE OR REPLACE TABLE IF NOT EXISTS a AS SELECT 1") == "shop.a");
  CHECK(tables("CREATE TABLE a(n INT)") == "");
  CHECK(tables("CREATE VIEW a AS SELECT 1") == "");
  CHECK(tables("XA END 'a'") == "");
  CHECK(tables(" # Dummy event") == "");
  CHECK(tables("SELECT f(1)") == "? ");
  CHECK(tables("(SELECT 1)") == "? ");
  for (const std::string half :
       {"INSERT INTO `a", "UPDATE 'a\\", "/*", "/*!", "LOAD", "DELETE a."}) {
    INFO(half);
    CHECK(tables(half).size() < 10);
  }
}

}  // namespace eventlog::test
