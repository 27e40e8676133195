#include "cli/table.h"

#include "support/catch.h"

namespace eventlog::cli {
namespace {

TEST_CASE("Table right-aligns numbers, left-aligns text and omits trailing spaces", "[cli]") {
  Table table({"topic", "lag", "note"});
  CHECK(table.empty());
  table.Add({"orders", "7", "x"});
  table.Add({"a", "1234", ""});
  table.Add({"b", "-", "long"});
  CHECK_FALSE(table.empty());
  CHECK(table.ToString() ==
        "topic    lag  note\n"
        "orders     7  x\n"
        "a       1234\n"
        "b          -  long\n");
}

TEST_CASE("Table shortens the first column when lines would be too wide", "[cli]") {
  Table table({"topic", "lag"});
  table.Add({"orders.europe.created", "7"});
  table.Add({"a", "12"});
  CHECK(table.ToString(100) == table.ToString());
  CHECK(table.ToString(17) ==
        "topic         lag\n"
        "orde...eated    7\n"
        "a              12\n");
  CHECK(table.ToString(0) ==
        "topic       lag\n"
        "ord...ated    7\n"
        "a            12\n");
}

TEST_CASE("HumanBytes chooses a suitable unit", "[cli]") {
  CHECK(HumanBytes(0) == "0 bytes");
  CHECK(HumanBytes(1023) == "1023 bytes");
  CHECK(HumanBytes(1536) == "1.5 KiB");
  CHECK(HumanBytes(int64_t{64} << 20) == "64.0 MiB");
  CHECK(HumanBytes(int64_t{3} << 40) == "3.0 TiB");
  CHECK(HumanBytes(int64_t{5} << 50) == "5120.0 TiB");
}

}  // namespace
}  // namespace eventlog::cli
