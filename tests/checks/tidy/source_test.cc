#include "checks/tidy/source.h"

#include "support/catch.h"

namespace eventlog::tidy {
namespace {

TEST_CASE("SplitSource separates comments and literals from code", "[tidy]") {
  const Split split = SplitSource("a = \"//x\\\"\"; // b\nc /* d\ne */ f;\n");
  CHECK(split.code == "a = \"     \";     \nc     \n     f;\n");
  CHECK(split.comments == "             // b\n  /* d\ne */   \n");
}

TEST_CASE("SplitSource ends a raw string at its delimiter", "[tidy]") {
  const Split split = SplitSource("f(R\"x({ \" // })x\"); g();");
  CHECK(split.code == "f(R\"            \"); g();");
  CHECK(Trim(split.comments).empty());
}

TEST_CASE("SplitSource does not treat a digit separator as a character literal", "[tidy]") {
  CHECK(SplitSource("x = 1'000; y = '{';").code == "x = 1'000; y = ' ';");
}

TEST_CASE("WithoutDirectives blanks directives and their continuation lines", "[tidy]") {
  CHECK(WithoutDirectives("#define A \\\n  {\nint b;\n") == "           \n   \nint b;\n");
}

TEST_CASE("FindWord matches whole words only", "[tidy]") {
  CHECK(FindWord("open reopen open_file open(", "open") == std::vector<std::size_t>{0, 22});
}

TEST_CASE("FolderOf and StemOf split a path at the last slash and the last dot", "[tidy]") {
  CHECK(FolderOf("a/b/c.d.cc") == "a/b");
  CHECK(StemOf("a/b/c.d.cc") == "c.d");
  CHECK(FolderOf("dev").empty());
}

}  // namespace
}  // namespace eventlog::tidy
