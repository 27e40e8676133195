// The JSON of each column type.
#include <array>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "fmt/format.h"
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
  kept INT AS (tiny + 1) STORED, hidden INT INVISIBLE DEFAULT 5);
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

// Replaces the types that only MariaDB has, and adds columns after those that the servers number
// differently in a table map.
std::string TypesFor(const Flavor& flavor) {
  const std::string more =
      "ALTER TABLE types ADD after_year INT UNSIGNED DEFAULT 4294967295,"
      "ADD after_point VARCHAR(9) CHARACTER SET latin1 DEFAULT 'ä'";
  if (flavor.is_mariadb()) return kTypes + more;
  return absl::StrReplaceAll(kTypes, {{"uca1400", "0900"},
                                      {" COMPRESSED", ""},
                                      {" UUID", " CHAR(36)"},
                                      {" INET6", " TINYTEXT"},
                                      {" INET4", " TINYTEXT"}}) +
         more + ", ADD INDEX ((small + 1))";
}

// Returns an SQL expression for a random JSON value.
std::string RandomDocument(std::mt19937_64* random, int depth) {
  const auto below = [random](uint64_t limit) { return (*random)() % limit; };
  const uint64_t bits = (*random)() >> below(64);
  switch (below(depth > 0 ? 9 : 6)) {
    case 0:
      return fmt::format("{}{}", below(2) == 0 ? "" : "-", bits);
    case 1:
      return fmt::format("{}{}e{}", below(2) == 0 ? "" : "-", bits,
                         static_cast<int>(below(70)) - 45);
    case 2:
      return fmt::format("-{}.{}", below(1000), bits);
    case 3:
      return fmt::format("REPEAT(CONCAT('ä\"/', CHAR({} USING utf8mb4)), {})", below(128),
                         below(30) == 0 ? 20'000 : below(40));
    case 4:
      return fmt::format("CAST(REPEAT('a', {}) AS BINARY)", below(130));
    case 5:
      return std::array{"NULL",
                        "TRUE",
                        "FALSE",
                        "0e0",
                        "DATE '2026-12-21'",
                        "TIME '-101:02:03.4'",
                        "TIMESTAMP '2026-12-21 09:30:00.5'"}[below(7)];
    default:
      break;
  }
  const bool is_object = below(2) == 0;
  std::vector<std::string> parts;
  for (uint64_t i = below(8); i > 0; --i) {
    if (is_object) parts.push_back(fmt::format("'k\\n{}'", below(200)));
    parts.push_back(RandomDocument(random, depth - 1));
  }
  return (is_object ? "JSON_OBJECT(" : "JSON_ARRAY(") + absl::StrJoin(parts, ",") + ")";
}

}  // namespace

TEST_CASE("a column value has the same JSON in the snapshot and in the binlog") {
  FOR_EACH_FLAVOR();
  const SqlServer server(flavor, {"--sql-mode="});
  CHECK(server.RunSql(TypesFor(flavor)) == "");
  // VECTOR exists since MariaDB 11.7 and MySQL 9.
  const bool has_vectors = server.RunSql(
                               "ALTER TABLE types ADD COLUMN meaning VECTOR(2) AFTER hidden;"
                               "UPDATE types SET meaning = x'0000803f00000040'") == "";
  Log log = *Log::Open({.memory = true});
  Connector connector = StartSource(log, server.options({"shop.types", "shop.copy"}));
  // There is no table `copy` yet.
  AwaitError(connector, "table shop.copy does not exist");
  server.RunSql("CREATE TABLE copy LIKE types");
  CatchUp(connector);
  const std::string columns = server.RunSql(
      "SELECT GROUP_CONCAT('`', COLUMN_NAME, '`') FROM information_schema.COLUMNS "
      "WHERE TABLE_NAME = 'copy' AND COLUMN_NAME NOT IN ('sum', 'kept')");
  server.Execute("INSERT INTO copy(" + columns + ") SELECT " + columns + " FROM types ORDER BY id");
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
        R"("old_address":"10.0.0.1","sum":-127,"kept":-127,"hidden":5)"}) {
    CHECK_THAT(changed[2], Catch::Contains(part));
  }
  CHECK_THAT(changed[2], Catch::EndsWith(R"("after_year":4294967295,"after_point":"ä"})"));
  if (has_vectors) CHECK_THAT(changed[2], Catch::Contains(R"("meaning":"AACAPwAAAEA=")"));
}

TEST_CASE("MySQL's binary JSON gives the text that a query gives") {
  FOR_EACH_MYSQL();
  const SqlServer server(flavor);
  server.Execute("CREATE TABLE documents(id INT AUTO_INCREMENT PRIMARY KEY, document JSON)");
  Log log = *Log::Open({.memory = true});
  MysqlSourceOptions options = server.options({"shop.documents"});
  Connector changes = StartSource(log, options);
  CatchUp(changes);
  std::mt19937_64 random(FromEnvironment("EVENTLOG_SEED", 1));
  std::string insert = "INSERT INTO documents(document) VALUES ('5'), ('\"a\"'), ('null'), ('{}')";
  for (int i = 0; i < 1000; ++i) insert += ",(JSON_ARRAY(" + RandomDocument(&random, 2) + "))";
  server.Execute(insert);
  CatchUp(changes);
  options.topic_prefix = "queried.";
  Connector snapshot = StartSource(log, options, "snapshot");
  CatchUp(snapshot);
  const auto decoded = Changes(log, "shop.documents");
  const auto queried = Changes(log, "queried.shop.documents");
  REQUIRE(decoded.size() == 1004);
  REQUIRE(queried.size() == 1004);
  for (std::size_t i = 0; i < decoded.size(); ++i)
    REQUIRE(decoded[i].substr(1) == queried[i].substr(1));
}

}  // namespace eventlog::test
