// Tests on small in-memory trees that each lint rule reports its violations and nothing else.
#include "checks/tidy/checks.h"

#include "support/catch.h"

namespace eventlog::tidy {
namespace {

using Check = Problems (*)(const Tree&);

// Returns the single problem that `check` finds in `path`, or "" if it finds none.
std::string Found(Check check, const std::string& path, const std::string& text,
                  const Tree& others = {}) {
  Tree tree = others;
  tree.push_back({path, text});
  const Problems problems = check(tree);
  INFO(Listed(problems));
  CHECK(problems.size() <= 1);
  return problems.empty() ? "" : problems[0];
}

std::string Repeated(int times, const std::string& text) {
  std::string result;
  for (int i = 0; i < times; ++i) result += text;
  return result;
}

TEST_CASE("lint reports an include from a higher layer", "[tidy]") {
  const auto found = [](const char* path, const char* include) {
    return Found(CheckLayers, path, "\n#include \"" + std::string(include) + "\"\n");
  };
  CHECK(found("src/segment/a.cc", "partition/b.h") ==
        "src/segment/a.cc:2: segment/ includes partition/, which is not in its list");
  CHECK(found("src/partition/a.cc", "segment/b.h").empty());
  CHECK(found("src/segment/a.cc", "segment/b.h").empty());
  CHECK(found("src/segment/a.cc", "eventlog/b.h").empty());
}

TEST_CASE("lint reports an include from another folder of the same layer", "[tidy]") {
  CHECK_FALSE(Found(CheckLayers, "src/io/a.h", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/journal/a.h", "#include \"segment/b.h\"").empty());
}

TEST_CASE("lint reports a component's include that is not on its allowlist", "[tidy]") {
  CHECK_FALSE(Found(CheckLayers, "src/cli/a.cc", "#include \"client/b.h\"").empty());
  CHECK(Found(CheckLayers, "src/cli/a.cc", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/support/testing/a.cc", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/features/streams/a.cc", "#include \"engine/b.h\"").empty());
}

TEST_CASE("lint reports a header through which the server sees the storage", "[tidy]") {
  const Tree others = {{"src/engine/b.h", "#include \"segment/c.h\""}, {"src/segment/c.h", ""}};
  const std::string text = "#include \"engine/b.h\"";
  CHECK(Found(CheckStorageIsHidden, "src/services/kafka/a.cc", text, others) ==
        "src/services/kafka/a.cc:1: it includes segment/c.h through engine/b.h");
  CHECK(Found(CheckStorageIsHidden, "src/engine/a.cc", text, others).empty());
}

TEST_CASE("lint reports a folder that is missing from the table of layers", "[tidy]") {
  CHECK_FALSE(Found(CheckLayers, "src/misc/a.cc", "").empty());
}

TEST_CASE("lint ignores an include in a comment", "[tidy]") {
  CHECK(Found(CheckLayers, "src/base/a.cc", "// #include \"log/b.h\"\n").empty());
}

TEST_CASE("lint reports a private include in a public header", "[tidy]") {
  const std::string path = "include/eventlog/a.h";
  CHECK_FALSE(Found(CheckPublicIncludes, path, "#include \"fmt/format.h\"").empty());
  CHECK_FALSE(Found(CheckPublicIncludes, path, "#include <xxhash.h>").empty());
  CHECK_FALSE(Found(CheckPublicIncludes, path, "#include \"base/bytes.h\"").empty());
  CHECK(Found(CheckPublicIncludes, path, "#include \"absl/status/status.h\"").empty());
  CHECK(Found(CheckPublicIncludes, path, "#include <string>").empty());
}

TEST_CASE("lint reports an example that includes headers from src", "[tidy]") {
  CHECK_FALSE(Found(CheckUsersIncludes, "examples/a.cc", "#include \"base/b.h\"").empty());
  CHECK_FALSE(
      Found(CheckUsersIncludes, "tests/system/scenario/a.cc", "#include \"engine/b.h\"").empty());
  CHECK_FALSE(
      Found(CheckUsersIncludes, "tests/system/scenario/a.cc", "#include \"core/io/b.h\"").empty());
  CHECK(
      Found(CheckUsersIncludes, "tests/system/scenario/a.cc", "#include \"support/b.h\"").empty());
  CHECK(Found(CheckUsersIncludes, "tests/core/log/a.cc", "#include \"engine/b.h\"").empty());
}

TEST_CASE("lint reports a new dependency of the core", "[tidy]") {
  CHECK_FALSE(Found(CheckDependencies, "src/base/a.cc", "#include <boost/any.hpp>").empty());
  CHECK_FALSE(
      Found(CheckDependencies, "src/engine/a.cc", "#include \"nlohmann/json.hpp\"").empty());
  CHECK(Found(CheckDependencies, "src/cli/a.cc", "#include \"nlohmann/json.hpp\"").empty());
  CHECK(Found(CheckDependencies, "src/base/a.cc", "#include <sys/mman.h>").empty());
}

TEST_CASE("lint reports a dependency on the system outside the platform layer", "[tidy]") {
  for (const char* text :
       {"#include <unistd.h>", "#include \"os/posix/a.h\"", "#ifdef __APPLE__"}) {
    CHECK_FALSE(Found(CheckPortability, "src/io/a.cc", text).empty());
    CHECK_FALSE(Found(CheckPortability, "src/features/streams/a.cc", text).empty());
    CHECK(Found(CheckPortability, "src/os/linux/a.cc", text).empty());
    CHECK(Found(CheckPortability, "src/cli/a.cc", text).empty());
  }
  CHECK(Found(CheckPortability, "src/io/a.cc", "#include <cerrno>\n#include <lz4.h>").empty());
}

TEST_CASE("lint reports a file of 801 lines", "[tidy]") {
  CHECK_FALSE(Found(CheckFileLines, "src/base/a.cc", Repeated(801, "\n")).empty());
  CHECK(Found(CheckFileLines, "src/base/a.cc", Repeated(800, "\n")).empty());
}

TEST_CASE("lint reports a line of 101 columns", "[tidy]") {
  CHECK_FALSE(Found(CheckColumns, "src/base/a.cc", std::string(101, 'x')).empty());
  CHECK(Found(CheckColumns, "src/base/a.cc", std::string(100, 'x')).empty());
  CHECK(Found(CheckColumns, "src/base/a.cc", Repeated(100, "\u00b5")).empty());
}

TEST_CASE("lint reports a handle that uses a write-side accessor of Engine", "[tidy]") {
  const auto found = [](const char* path, const std::string& text) {
    return Found(CheckHandlesUseMutate, path, text);
  };
  for (const std::string accessor :
       {"local_mutations()", "appender()", "topic_manager()", "checkpointer()", "retention()",
        "compactor()", "applier()", "copier()"}) {
    CHECK(found("src/client/a.cc", "\nengine->" + accessor + ";") ==
          "src/client/a.cc:2: " + accessor + " bypasses Engine::Mutate");
  }
  CHECK_FALSE(found("src/client/a.h", "engine.appender();").empty());
  CHECK(found("src/client/a.cc", "// appender()\nint retention = engine->topics();").empty());
  CHECK(found("src/client/log_backup.cc", "engine->checkpointer();").empty());
  CHECK(found("src/multiprocess/a.cc", "engine->appender();").empty());
}

TEST_CASE("lint reports a file system call outside src/os", "[tidy]") {
  const auto found = [](const char* path, const char* text) {
    return Found(CheckSystemCalls, path, text);
  };
  CHECK_FALSE(found("src/log/a.cc", "if (fsync(fd) != 0) {").empty());
  CHECK_FALSE(found("src/log/a.cc", "int fd = ::open(path, 0);").empty());
  CHECK_FALSE(found("src/log/a.cc", "std::rename(a, b);").empty());
  CHECK_FALSE(found("src/log/a.cc", "std::ofstream out;").empty());
  CHECK_FALSE(found("src/log/a.cc", "std::filesystem::path p;").empty());
  CHECK_FALSE(found("src/log/a.cc", "mmap(nullptr, 1);").empty());
  CHECK_FALSE(found("src/io/a.cc", "fsync(fd);").empty());
  CHECK(found("src/os/posix/fork_guard.cc", "mmap(nullptr, 1);").empty());
  CHECK(found("src/log/a.cc", "// fsync(fd)\n\"fsync(fd)\"; file->open(); open_ = 1;").empty());
  CHECK(found("src/cli/a.cc", "std::ifstream in;").empty());
  CHECK_FALSE(found("src/cli/a.cc", "unlink(path);").empty());
}

TEST_CASE("lint reports a descriptor that is not created through descriptor.h", "[tidy]") {
  const auto found = [](const char* path, const char* text) {
    return Found(CheckDescriptors, path, text);
  };
  CHECK(found("src/io/a.cc", "\nint fd = open(path, 0);") ==
        "src/io/a.cc:2: open() bypasses src/os/posix/descriptor.h");
  CHECK_FALSE(found("src/io/a.cc", "eventfd(0, 0);").empty());
  CHECK_FALSE(found("src/io/a.cc", "fcntl(fd, F_DUPFD_CLOEXEC, 0);").empty());
  CHECK_FALSE(found("src/io/a.cc", "std::ifstream file(path);").empty());
  CHECK(found("src/io/a.cc", "OpenDescriptor(fd, path, 0); fdopendir(fd);").empty());
  CHECK(found("src/os/a.cc", "NewDescriptor([] { if (a) {} return dup(1); });").empty());
  CHECK_FALSE(found("src/os/a.cc", "NewDescriptor([] { return 1; }); dup(1);").empty());
  CHECK(found("src/os/posix/descriptor.cc", "open(path, 0);").empty());
}

TEST_CASE("lint reports direct use of system time or randomness", "[tidy]") {
  CHECK_FALSE(Found(CheckTimeAndRandomness, "src/log/a.cc", "x = absl::Now();").empty());
  CHECK_FALSE(Found(CheckTimeAndRandomness, "src/log/a.cc", "std::random_device d;").empty());
  CHECK_FALSE(Found(CheckTimeAndRandomness, "src/log/a.cc", "srand(time(nullptr));").empty());
  CHECK(Found(CheckTimeAndRandomness, "src/os/posix/system_clock.cc", "absl::Now();").empty());
  CHECK(Found(CheckTimeAndRandomness, "src/log/a.cc", "record.time(); int time = 0;").empty());
}

TEST_CASE("lint reports a conversion of a timespec by Abseil", "[tidy]") {
  const auto found = [](const char* text) {
    return Found(CheckTimeConversions, "src/os/linux/a.cc", text);
  };
  CHECK(found("absl::TimeFromTimespec(status.st_mtim);") ==
        "src/os/linux/a.cc:1: TimeFromTimespec bypasses src/os/posix/timespec.h");
  CHECK_FALSE(found("const timespec time = ToTimespec(timeout);").empty());
  CHECK(found("const timespec time = TimespecOf(timeout);  // not ToTimespec").empty());
}

TEST_CASE("lint reports a lock without thread-safety annotations", "[tidy]") {
  CHECK_FALSE(Found(CheckLocks, "src/log/a.h", "std::mutex mutex_;").empty());
  CHECK(Found(CheckLocks, "src/base/mutex.h", "std::mutex mutex_;").empty());
}

TEST_CASE("lint reports markers of unfinished work", "[tidy]") {
  CHECK_FALSE(Found(CheckUnfinishedWords, "src/log/a.h", "// TODO: later").empty());
  CHECK_FALSE(Found(CheckUnfinishedWords, "docs/a.md", "FIXME").empty());
  CHECK(Found(CheckUnfinishedWords, "src/log/a.h", "\"XXX\"; // XXXX").empty());
}

TEST_CASE("lint reports a header without pragma once", "[tidy]") {
  CHECK_FALSE(Found(CheckPragmaOnce, "src/log/a.h", "// Why.\n#include <string>\n").empty());
  CHECK(Found(CheckPragmaOnce, "src/log/a.h", "// Why.\n#pragma once\n").empty());
}

TEST_CASE("lint reports a source file that no CMakeLists.txt builds", "[tidy]") {
  const Tree lists = {{"src/log/CMakeLists.txt", "target_sources(x PRIVATE a.cc)"},
                      {"examples/CMakeLists.txt", "foreach(p history)"},
                      {"tests/core/base/CMakeLists.txt", "x(../../system/crash/kill_test.cc)"}};
  CHECK(Found(CheckSourcesAreBuilt, "src/log/a.cc", "", lists).empty());
  CHECK_FALSE(Found(CheckSourcesAreBuilt, "src/log/aa.cc", "", lists).empty());
  CHECK(Found(CheckSourcesAreBuilt, "examples/history.cc", "", lists).empty());
  CHECK(Found(CheckSourcesAreBuilt, "tests/system/crash/kill_test.cc", "", lists).empty());
}

TEST_CASE("lint reports a test name that is not a sentence", "[tidy]") {
  const auto found = [](const std::string& name) {
    return Found(CheckTestNames, "tests/core/log/a_test.cc",
                 "TEST_CASE(\"" + name + "\", \"[log]\") {}");
  };
  CHECK_FALSE(found("Reopen").empty());
  CHECK_FALSE(found("[log] it reopens").empty());
  CHECK(found("a log reopens").empty());
}

TEST_CASE("lint reports a dead link", "[tidy]") {
  const Tree tree = {{"docs/a.md", "# The `Log`: a\n## b\n## b\n"}, {"dev", ""}};
  const auto found = [&](const std::string& text) {
    return Found(CheckLinks, "docs/x/b.md", text, tree);
  };
  CHECK(found("\n[a](../c.md)") == "docs/x/b.md:2: dead link: ../c.md");
  CHECK_FALSE(found("[a]: nowhere.md").empty());
  CHECK_FALSE(found("[a](../../../dev)").empty());
  CHECK_FALSE(found("[a](/dev)").empty());
  CHECK_FALSE(found("[a](../a.md#c)").empty());
  CHECK_FALSE(found("[a](#here)").empty());
  CHECK(found("[a](../a.md#the-log-a) [b](../a.md#b-1) [c](../../dev) [d](..)").empty());
  CHECK(found("- <a id=\"it\"></a>**It.**\n[a](#it)").empty());
  CHECK(found("# Here\n[a](#here) [b](https://x.org/y) `[c](d)`\n```\n[e](f)\n```\n").empty());
}

TEST_CASE("lint reports a mentioned path that does not exist", "[tidy]") {
  const Tree tree = {{"src/log/log.h", ""}};
  const auto found = [&](const char* path, const char* text) {
    return Found(CheckNamedPaths, path, text, tree);
  };
  CHECK_FALSE(found("docs/a.md", "see `src/log/lock.h`.").empty());
  CHECK(found("docs/a.md", "see `src/log/log.h`, src/log/, src/<folder>/x.cc.").empty());
  CHECK_FALSE(found("src/log/a.h", "// docs/format.md draws it.").empty());
  CHECK(found("src/log/a.h", "f(\"docs/format.md\");").empty());
}

TEST_CASE("lint reports an unreached.txt entry whose source line no longer exists", "[tidy]") {
  const Tree tree = {{"src/log/a.cc", "void F() {\n  if (one) return;\n}\n"}};
  const auto found = [&](const std::string& rows) {
    return Found(CheckUnreached, "tests/checks/coverage/unreached.txt", rows, tree);
  };
  CHECK(found("# Why\nsrc/log/a.cc 1 true `if (one) return;` it is never one\n").empty());
  CHECK(found("# Why\nsrc/log/a.cc 1 true `if (two) return;` it is never two\n") ==
        "tests/checks/coverage/unreached.txt:2: the line is no longer in src/log/a.cc");
  CHECK_FALSE(found("src/log/b.cc 1 true `if (one) return;` it has moved\n").empty());
  CHECK_FALSE(found("src/log/a.cc\n").empty());
}

TEST_CASE("lint reports a mutant whose source text or test does not exist", "[tidy]") {
  const Tree tree = {{"src/log/a.cc", "one\n  two\nthree\nfour\nfive\nfour\n"},
                     {"tests/core/log/a_test.cc", "TEST_CASE(\"a log logs\", \"[log]\") {}"}};
  const auto found = [&](const std::string& rows) {
    return Found(CheckMutants, "tests/checks/mutants/log.txt", rows, tree);
  };
  const std::string place = "Two.\nsrc/log/a.cc\n";
  const std::string test = "log: a log logs\n";
  const std::string good = place + "- two\n+ 2\n" + test;
  CHECK(found(good).empty());
  CHECK(found(place + "- one two\n-   three\n" + test + "\n" + good).empty());
  CHECK(found(good + "\n" + place + "- six\n" + test) ==
        "tests/checks/mutants/log.txt:7: the text is no longer in src/log/a.cc");
  CHECK(found(place + "- four\n" + test) ==
        "tests/checks/mutants/log.txt:1: the text occurs more than once in src/log/a.cc");
  CHECK(found(place + "- two\nlog: nobody logs\n") ==
        "tests/checks/mutants/log.txt:1: there is no test \"log: nobody logs\"");
  CHECK_FALSE(found(place + "- two\nio: a log logs\n").empty());
  CHECK_FALSE(found("Two.\nsrc/log/b.cc\n- two\n" + test).empty());
  CHECK_FALSE(found(place + test).empty());
  CHECK_FALSE(found(place + "+ 2\n" + test).empty());
  CHECK_FALSE(found(place + "two\n" + test).empty());
}

TEST_CASE("lint reports an error reason that is not documented", "[tidy]") {
  const std::string errors =
      "enum class A {\n  kNone = 0,\n  kLocked = 1,  // why\n"
      "  kOld = 2,  // reserved\n};\n";
  const auto found = [&](const std::string& page) {
    return Found(CheckErrorsAreExplained, "docs/reference/errors.md", page,
                 {{"include/eventlog/errors.h", errors}});
  };
  CHECK(found("| `kLocked` |\n").empty());
  CHECK(found("| `kLockedOut` |\n") ==
        "include/eventlog/errors.h:3: kLocked is not in docs/reference/errors.md");
}

TEST_CASE("lint reports a documented guarantee without a test, and a test tag without a guarantee",
          "[tidy]") {
  const std::string promises =
      "- None.\n## Promises\n- <a id=\"logs\"></a>**A log logs.**\n- <a id=\"ends\"></a>**It "
      "ends.**\n";
  const auto found = [&](const std::string& ids, const std::string& more = "") {
    std::string tags;  // in two pieces, because this file is checked too
    for (const char id : ids) tags += std::string("[promise") + (id == 'l' ? ":logs]" : ":ends]");
    return Found(CheckPromisesAreTested, "docs/reference/guarantees.md", promises + more,
                 {{"tests/core/log/a_test.cc", "TEST_CASE(\"a log logs\", \"" + tags + "\") {}"}});
  };
  CHECK(found("le").empty());
  CHECK(found("l") ==
        "docs/reference/guarantees.md:4: no test has the tag [promise" + std::string(":ends]"));
  CHECK(found("le", "- **Without an id.**\n") ==
        "docs/reference/guarantees.md:5: has no id for tests to refer to");
  CHECK(found("le", "## Limits\n- **None.**\n").empty());
  CHECK(Found(CheckPromisesAreTested, "docs/reference/guarantees.md", "",
              {{"tests/a_test.sh", "\n# [promise" + std::string(":logs]")}}) ==
        "tests/a_test.sh:2: docs/reference/guarantees.md has no id logs");
}

}  // namespace
}  // namespace eventlog::tidy
