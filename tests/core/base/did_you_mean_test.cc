#include "base/did_you_mean.h"

#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("the edit distance of equal strings is 0", "[base]") {
  CHECK(EditDistance("", "") == 0);
  CHECK(EditDistance("segment.bytes", "segment.bytes") == 0);
}

TEST_CASE("each insertion, deletion and replacement adds 1 to the edit distance", "[base]") {
  CHECK(EditDistance("", "abc") == 3);
  CHECK(EditDistance("abc", "") == 3);
  CHECK(EditDistance("abc", "abd") == 1);
  CHECK(EditDistance("abc", "xabc") == 1);
  CHECK(EditDistance("kitten", "sitting") == 3);
  CHECK(EditDistance("sitting", "kitten") == 3);
}

TEST_CASE("DidYouMean suggests the closest name, or nothing if none is close", "[base]") {
  const std::vector<std::string> names = {"order-events", "orders", "borders", "a"};
  CHECK(DidYouMean("order", names) == "; did you mean orders?");
  CHECK(DidYouMean("Orders", names) == "; did you mean orders?");
  CHECK(DidYouMean("order_event", names) == "; did you mean order-events?");
  CHECK(DidYouMean("invoices", names).empty());
  CHECK(DidYouMean("b", names).empty());
  CHECK(DidYouMean("", names).empty());
  CHECK(DidYouMean("orders", {}).empty());
}

}  // namespace
}  // namespace eventlog::internal
