#include "io/absolute_path.h"

#include <unistd.h>

#include <array>

#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("AbsolutePath leaves an absolute path unchanged", "[io]") {
  CHECK(AbsolutePath("/a/b") == "/a/b");
}

TEST_CASE("AbsolutePath resolves a relative path against the working directory", "[io]") {
  std::array<char, 4096> here = {};
  REQUIRE(getcwd(here.data(), here.size()) != nullptr);
  CHECK(AbsolutePath("shop") == std::string(here.data()) + "/shop");
}

}  // namespace
}  // namespace eventlog::internal
