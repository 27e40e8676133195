#include "base/text.h"

#include <string>

#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("ToAbsl and ToStd preserve embedded null bytes", "[base]") {
  const std::string_view text("a\0b", 3);
  const absl::string_view there = ToAbsl(text);
  CHECK(there.data() == text.data());
  CHECK(there.size() == 3);
  CHECK(ToStd(there) == text);
}

}  // namespace eventlog::internal
