// Applies the lint rules to the actual source tree. checks_test.cc shows that each rule can fail.

#include "checks/tidy/checks.h"
#include "support/catch.h"
#include "support/paths.h"

namespace eventlog::tidy {
namespace {

void Holds(Problems (*check)(const Tree&)) {
  static const Tree tree = ReadTree(test::SourcePath(""));
  REQUIRE(tree.size() > 20);
  const Problems problems = check(tree);
  INFO(Listed(problems));
  CHECK(problems.empty());
}

TEST_CASE("folders include only the folders that they list", "[tidy]") { Holds(CheckLayers); }
TEST_CASE("the server and the CLI see no header of the storage", "[tidy]") {
  Holds(CheckStorageIsHidden);
}
TEST_CASE("public headers include public headers and Abseil only", "[tidy]") {
  Holds(CheckPublicIncludes);
}
TEST_CASE("examples and scenarios use public headers only", "[tidy]") { Holds(CheckUsersIncludes); }
TEST_CASE("the core depends on Abseil and fmt and xxHash and LZ4 only", "[tidy]") {
  Holds(CheckDependencies);
}
TEST_CASE("only src/os depends on the operating system", "[tidy]") { Holds(CheckPortability); }
TEST_CASE("no file is over 800 lines", "[tidy]") { Holds(CheckFileLines); }
TEST_CASE("no line is over 100 columns", "[tidy]") { Holds(CheckColumns); }
TEST_CASE("handles do not use the write-side accessors of Engine", "[tidy]") {
  Holds(CheckHandlesUseMutate);
}
TEST_CASE("only src/os makes file system calls", "[tidy]") { Holds(CheckSystemCalls); }
TEST_CASE("descriptors are created through NewDescriptor", "[tidy]") { Holds(CheckDescriptors); }
TEST_CASE("time and randomness come only from Clock and Random", "[tidy]") {
  Holds(CheckTimeAndRandomness);
}
TEST_CASE("no type that contains a time_t is passed to or from Abseil", "[tidy]") {
  Holds(CheckTimeConversions);
}
TEST_CASE("locks carry thread-safety annotations", "[tidy]") { Holds(CheckLocks); }
TEST_CASE("no file has a marker of unfinished work", "[tidy]") { Holds(CheckUnfinishedWords); }
TEST_CASE("every header starts with pragma once", "[tidy]") { Holds(CheckPragmaOnce); }
TEST_CASE("every source is in a CMakeLists", "[tidy]") { Holds(CheckSourcesAreBuilt); }
TEST_CASE("every test name is a sentence", "[tidy]") { Holds(CheckTestNames); }
TEST_CASE("no link in a document is dead", "[tidy]") { Holds(CheckLinks); }
TEST_CASE("every path that a document or comment names exists", "[tidy]") {
  Holds(CheckNamedPaths);
}
TEST_CASE("every error reason is documented in docs/reference/errors.md", "[tidy]") {
  Holds(CheckErrorsAreExplained);
}
TEST_CASE("every rule of the format has a test", "[tidy]") { Holds(CheckRulesAreTested); }
TEST_CASE("every documented guarantee has a test", "[tidy]") { Holds(CheckPromisesAreTested); }
TEST_CASE("every mutant matches its source text and names an existing test", "[tidy]") {
  Holds(CheckMutants);
}
TEST_CASE("every entry in unreached.txt matches a source line", "[tidy]") { Holds(CheckUnreached); }

}  // namespace
}  // namespace eventlog::tidy
