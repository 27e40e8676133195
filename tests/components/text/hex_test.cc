#include "text/hex.h"

#include "support/catch.h"

namespace eventlog::test {

TEST_CASE("BytesFromHex decodes lowercase hex digits and rejects other input", "[text]") {
  using text::BytesFromHex;
  CHECK(BytesFromHex("") == "");
  CHECK(BytesFromHex("00ff7a") == std::string("\0\xffz", 3));
  for (const char* wrong : {"0", "0g", "g0", "FF", " 00", "0x00", "\\x00"}) {
    INFO(wrong);
    CHECK(BytesFromHex(wrong) == std::nullopt);
  }
}

}  // namespace eventlog::test
