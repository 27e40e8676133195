#include "group/subscription.h"

#include <string>
#include <vector>

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::Subscription;
using Topics = std::vector<std::string>;

TEST_CASE("a star in a topic pattern matches zero or more characters", "[group]") {
  const auto matches = [](const std::string& pattern, std::string_view topic) {
    return Subscription(Topics{pattern}).Includes(topic);
  };
  CHECK(matches("shop.*", "shop.orders"));
  CHECK(matches("shop.*", "shop."));
  CHECK_FALSE(matches("shop.*", "shop"));
  CHECK_FALSE(matches("shop.*", "a.shop.orders"));
  CHECK(matches("*.dead", "a.dead.dead"));
  CHECK(matches("a*b*c", "a-b-b-c"));
  CHECK_FALSE(matches("a*b*c", "a-c-b"));
  CHECK(matches("*", "t"));
  CHECK(matches("**", "t"));
  CHECK_FALSE(matches("t", "t2"));
  for (const char* const pattern : {"*", "_*", "*offsets"}) {
    CHECK_FALSE(matches(pattern, "__consumer_offsets"));
  }
}

TEST_CASE("a subscription with a duplicate topic or an impossible pattern is rejected", "[group]") {
  const auto check = [](const Topics& topics) { return Subscription(topics).Check(); };
  for (const Topics& good : {Topics{}, {"a", "b"}, {"*"}, {"__*", "a__*"}, {"a*", "*b"}, {".*"}}) {
    CHECK(check(good).ok());
  }
  CHECK(check({std::string(249, 'a') + "*"}).ok());
  for (const Topics& bad :
       {Topics{"a", "b", "a"}, {"a", "a*"}, {"a b*"}, {std::string(250, 'a') + "*"}}) {
    CHECK(ReasonOf(check(bad)) == ErrorReason::kInvalidOption);
  }
}

}  // namespace
}  // namespace eventlog::test
