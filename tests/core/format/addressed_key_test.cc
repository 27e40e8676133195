#include "format/addressed_key.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/golden.h"

namespace eventlog::inline v1::internal {
namespace {

TEST_CASE("the golden addressed key is encoded as documented, and stays readable",
          "[format][promise:released-formats]") {
  const std::string encoded = EncodeAddressedKey({"mailer", "ann"});
  const std::string golden = test::Golden("addressed_key", encoded);
  CHECK(golden == encoded);
  CHECK(golden == '\xff' + std::string("eventlog:1\xff") + Le(6u) + "mailer" + '\1' + "ann");
  const auto decoded = DecodeAddressedKey(golden);
  CHECK((decoded.has_value() && decoded->group == "mailer" && decoded->key.view() == "ann"));
}

TEST_CASE("an addressed key tells a null key from an empty one", "[format]") {
  const std::string null = EncodeAddressedKey({"g", nullptr});
  const std::string empty = EncodeAddressedKey({"g", ""});
  CHECK(DecodeAddressedKey(null).value_or(AddressedKey{"", ""}).key.is_null());
  CHECK_FALSE(DecodeAddressedKey(empty).value_or(AddressedKey()).key.is_null());
}

TEST_CASE("a key that only resembles an addressed one is ordinary", "[format]") {
  const std::string null = EncodeAddressedKey({"g", nullptr});
  for (std::size_t size = 0; size < null.size(); ++size) {
    CHECK_FALSE(DecodeAddressedKey(null.substr(0, size)).has_value());
  }
  CHECK_FALSE(DecodeAddressedKey(null + "x").has_value());
}

}  // namespace
}  // namespace eventlog::inline v1::internal
