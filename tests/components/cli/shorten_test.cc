#include "cli/shorten.h"

#include "support/catch.h"

namespace eventlog::cli {
namespace {

TEST_CASE("Shorten keeps both ends of a long name", "[cli]") {
  CHECK(Shorten("orders", 6) == "orders");
  CHECK(Shorten("orders", 5) == "o...s");
  CHECK(Shorten("orders.europe.created.v2", 16) == "orders...ated.v2");
  CHECK(Shorten("orders", 2) == "...");
  CHECK(Shorten("", 0).empty());
}

TEST_CASE("Shorten never splits a multi-byte character", "[cli]") {
  const std::string umlauts = "\u00e4\u00f6\u00fc\u00c4\u00d6\u00dc";
  CHECK(Shorten(umlauts, 6) == umlauts);
  CHECK(Shorten(umlauts, 5) == "\u00e4...\u00dc");
  const std::string chinese = "\u8ba2\u5355\u5df2\u521b\u5efa";  // ten columns
  CHECK(Shorten(chinese, 10) == chinese);
  CHECK(Shorten(chinese, 9) == "\u8ba2...\u5efa");
}

}  // namespace
}  // namespace eventlog::cli
