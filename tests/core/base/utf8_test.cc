#include "base/utf8.h"

#include <string_view>

#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("the length of a UTF-8 character is 0 for invalid sequences", "[base]") {
  CHECK(Utf8CharBytes("a", 0) == 1);
  CHECK(Utf8CharBytes("x\xc3\xa4", 1) == 2);
  CHECK(Utf8CharBytes("\xe2\x82\xac", 0) == 3);
  CHECK(Utf8CharBytes("\xf0\x9f\x98\x80", 0) == 4);
  for (const std::string_view wrong :
       {"\x80", "\xff", "\xc3", "\xc3x", "\xc0\x80", "\xe0\x80\x80", "\xed\xa0\x80",
        "\xf0\x80\x80\x80", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80"}) {
    CHECK(Utf8CharBytes(wrong, 0) == 0);
  }
}

}  // namespace eventlog::internal
