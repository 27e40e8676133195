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
        "src/segment/a.cc:2: segment/ includes partition/: layer 2 may include lower layers only, "
        "not 3");
  CHECK(found("src/partition/a.cc", "segment/b.h").empty());
  CHECK(found("src/segment/a.cc", "segment/b.h").empty());
  CHECK(found("src/segment/a.cc", "eventlog/b.h").empty());
}

TEST_CASE("lint reports an include from another folder of the same layer", "[tidy]") {
  CHECK_FALSE(Found(CheckLayers, "src/io/a.h", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/journal/a.h", "#include \"segment/b.h\"").empty());
}

TEST_CASE("lint reports a component's include that is not on its allowlist", "[tidy]") {
  CHECK_FALSE(Found(CheckLayers, "src/components/cli/a.cc", "#include \"client/b.h\"").empty());
  CHECK(Found(CheckLayers, "src/components/cli/a.cc", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/components/testing/a.cc", "#include \"format/b.h\"").empty());
  CHECK_FALSE(Found(CheckLayers, "src/components/streams/a.cc", "#include \"engine/b.h\"").empty());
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
  CHECK(Found(CheckDependencies, "src/components/cli/a.cc", "#include \"nlohmann/json.hpp\"")
            .empty());
  CHECK(Found(CheckDependencies, "src/base/a.cc", "#include <sys/mman.h>").empty());
}

TEST_CASE("lint reports a dependency on the system outside the platform layer", "[tidy]") {
  for (const char* text :
       {"#include <unistd.h>", "#include \"os/posix/a.h\"", "#ifdef __APPLE__"}) {
    CHECK_FALSE(Found(CheckPortability, "src/io/a.cc", text).empty());
    CHECK_FALSE(Found(CheckPortability, "src/components/streams/a.cc", text).empty());
    CHECK(Found(CheckPortability, "src/os/linux/a.cc", text).empty());
    CHECK(Found(CheckPortability, "src/components/cli/a.cc", text).empty());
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

TEST_CASE("lint reports a function of 71 lines", "[tidy]") {
  const auto found = [](int lines) {
    return Found(CheckFunctionLines, "src/base/a.cc",
                 "namespace a {\nclass B {\n  void C() {\n" + Repeated(lines - 2, "    d();\n") +
                     "  }\n};\n}\n");
  };
  CHECK(found(71) == "src/base/a.cc:3: C has 71 lines, at most 70 are allowed");
  CHECK(found(70).empty());
}

TEST_CASE("lint reports an option struct with 16 fields", "[tidy]") {
  const auto found = [](int fields) {
    return Found(CheckOptionCounts, "include/eventlog/a.h",
                 "struct AOptions {\n  int Method() const;\n" +
                     Repeated(fields, "  std::function<void(int)> f = {};\n") + "};\n");
  };
  CHECK_FALSE(found(16).empty());
  CHECK(found(15).empty());
}

// Returns the problem with a class that has `plain` ordinary methods, followed by `members`.
std::string FoundInClass(const std::string& path, const std::string& name, int plain,
                         const std::string& members = "") {
  return Found(CheckMethodCounts, path,
               "namespace a {\nclass " + name + " {\n public:\n" +
                   Repeated(plain, "  void F();\n") + members + "\n};\n}\n");
}

TEST_CASE("lint reports a class with 81 methods", "[tidy]") {
  CHECK(FoundInClass("src/base/a.h", "A", 81) ==
        "src/base/a.h:2: A has 81 methods, at most 80 are allowed");
  CHECK(FoundInClass("src/base/a.h", "A", 80).empty());
  CHECK_FALSE(FoundInClass("src/base/a.cc", "A", 81).empty());
  CHECK_FALSE(FoundInClass("include/eventlog/a.h", "A", 81).empty());
  CHECK(FoundInClass("tests/support/a.h", "A", 81).empty());
  CHECK(Found(CheckMethodCounts, "src/base/a.h",
              "namespace a {\n" + Repeated(81, "void F();\n") + "}\n")
            .empty());
}

TEST_CASE("lint counts every kind of member function as a method", "[tidy]") {
  for (const char* member :
       {"void F(int overload = 1 << 2);", "explicit A(int b) : b_{b} {}", "~A() = default;",
        "int b() const { return b_; }", "static A Make();", "virtual void G() = 0;",
        "A& operator=(A&&);", "bool operator<(const A&) const;", "void operator()();",
        "template <typename T = int> std::vector<T> G(T t) { return {t}; }",
        "private: void G() ABSL_LOCKS_EXCLUDED(mutex_);"}) {
    INFO(member);
    CHECK_FALSE(FoundInClass("src/base/a.h", "A", 80, member).empty());
  }
}

TEST_CASE("lint does not count other members of a class as methods", "[tidy]") {
  for (const char* member :
       {"A(const A&) = delete;", "A& operator=(const A&) = delete;", "struct B { void G(); };",
        "friend void G(A a);", "using G = void(int);", "static_assert(sizeof(int) == 4);",
        "int b_ ABSL_GUARDED_BY(mutex_) = 0;", "int b_ ABSL_GUARDED_BY(c()->mutex);",
        "int b_ = G();", "B b_{G(), [this] { F(); }};", "std::function<void(int)> b_;",
        "void (*b_)(int);", "alignas(64) int b_;", "// void G();"}) {
    INFO(member);
    CHECK(FoundInClass("src/base/a.h", "A", 80, member).empty());
  }
}

TEST_CASE("lint allows only Partition more methods, up to its own limit", "[tidy]") {
  const std::string path = "src/partition/partition.h";
  CHECK(FoundInClass(path, "Partition", kMaxPartitionMethods).empty());
  CHECK_FALSE(FoundInClass(path, "Partition", kMaxPartitionMethods + 1).empty());
  CHECK_FALSE(FoundInClass(path, "A", 81).empty());
  CHECK_FALSE(FoundInClass("src/base/a.h", "Partition", 81).empty());
}

TEST_CASE("lint reports a fourth file that defines methods of Engine", "[tidy]") {
  const auto found = [](const char* path, const char* text) {
    return Found(CheckEngineFiles, path, text,
                 {{"src/engine/a.cc", "Engine::Engine() {}\nvoid Engine::A() {}\n"},
                  {"src/engine/b.cc", "std::vector<int> Engine::B() { return {}; }\n"},
                  {"src/engine/c.cc", "Engine::~Engine() = default;\n"}});
  };
  CHECK(found("src/client/d.cc", "void internal::Engine::D() {}") ==
        "src/engine/engine.h:1: Engine has 4 source files, at most 3 are allowed: src/engine/a.cc "
        "src/engine/b.cc src/engine/c.cc src/client/d.cc");
  CHECK(found("src/engine/d.cc", "void OtherEngine::D(Engine* e) { Engine::A(); }").empty());
  CHECK(found("src/engine/d.cc", "Engine::Kind D(Engine::Kind kind) { return kind; }").empty());
  CHECK(found("src/components/wasm/d.cc", "void Engine::A() {}").empty());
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
  CHECK(found("src/components/cli/a.cc", "std::ifstream in;").empty());
  CHECK_FALSE(found("src/components/cli/a.cc", "unlink(path);").empty());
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
    return Found(CheckErrorsAreExplained, "docs/operations.md", page,
                 {{"include/eventlog/errors.h", errors}});
  };
  CHECK(found("| `kLocked` |\n").empty());
  CHECK(found("| `kLockedOut` |\n") ==
        "include/eventlog/errors.h:3: kLocked is not in docs/operations.md");
}

TEST_CASE("lint reports a documented guarantee without a test, and a test tag without a guarantee",
          "[tidy]") {
  const std::string promises =
      "- None.\n## Promises\n- <a id=\"logs\"></a>**A log logs.**\n- <a id=\"ends\"></a>**It "
      "ends.**\n";
  const auto found = [&](const std::string& ids, const std::string& more = "") {
    std::string tags;  // in two pieces, because this file is checked too
    for (const char id : ids) tags += std::string("[promise") + (id == 'l' ? ":logs]" : ":ends]");
    return Found(CheckPromisesAreTested, "docs/guarantees.md", promises + more,
                 {{"tests/core/log/a_test.cc", "TEST_CASE(\"a log logs\", \"" + tags + "\") {}"}});
  };
  CHECK(found("le").empty());
  CHECK(found("l") == "docs/guarantees.md:4: no test has the tag [promise" + std::string(":ends]"));
  CHECK(found("le", "- **Without an id.**\n") ==
        "docs/guarantees.md:5: has no id for tests to refer to");
  CHECK(found("le", "## Limits\n- **None.**\n").empty());
  CHECK(Found(CheckPromisesAreTested, "docs/guarantees.md", "",
              {{"tests/a_test.sh", "\n# [promise" + std::string(":logs]")}}) ==
        "tests/a_test.sh:2: docs/guarantees.md has no id logs");
}

// Returns the lint result for these members of a public class.
std::string FoundInClass(const std::string& body) {
  return Found(
      CheckPublicComments, "include/eventlog/a.h",
      "namespace eventlog {\nclass Early;\n// A class.\nclass A {\n public:\n" + body + "};\n}\n");
}

// Returns the lint result for these declarations at namespace scope.
std::string FoundInHeader(const std::string& body) {
  return Found(CheckPublicComments, "include/eventlog/a.h",
               "namespace eventlog {\n" + body + "}\n");
}

TEST_CASE("lint reports a public declaration without a comment", "[tidy]") {
  CHECK(FoundInClass("  void Do();\n") == "include/eventlog/a.h:6: has no comment: void Do()");
  CHECK_FALSE(FoundInClass("  void Be();  // Is.\n  void Do();\n").empty());
  CHECK(FoundInClass("  // Does.\n  void Do();\n  void Do(int times);\n").empty());
  CHECK_FALSE(FoundInClass("  // Does.\n  void Do();\n\n  void Do(int times);\n").empty());
  CHECK(FoundInClass("  void Do();  // Does.\n").empty());
  CHECK(FoundInClass(" private:\n  void Do();\n").empty());
  CHECK_FALSE(FoundInHeader("void Do();\n").empty());
  CHECK_FALSE(FoundInHeader("template <typename T>\nvoid Do(T t);\n").empty());
  CHECK_FALSE(FoundInHeader("using Done = std::function<void()>;\n").empty());
  CHECK_FALSE(FoundInHeader("inline constexpr int kMany = 7;\n").empty());
  CHECK_FALSE(FoundInHeader("struct B {};\n").empty());
  CHECK_FALSE(FoundInHeader("#define EVENTLOG_DO(x) x\n").empty());
  CHECK(FoundInHeader("// Does.\n#define EVENTLOG_DO(x) x\n#define EVENTLOG_DO_(x) x\n").empty());
}

TEST_CASE("lint requires no comment on special members, accessors and overrides", "[tidy]") {
  CHECK(
      FoundInClass("  A();\n  ~A();\n  A(A&&) noexcept;\n  A& operator=(A&&) noexcept;\n").empty());
  CHECK(FoundInClass("  int size() const { return 1; }\n").empty());
  CHECK(FoundInClass("  using value_type = int;\n  friend class B;\n").empty());
  CHECK(FoundInClass("  void Do() override;\n  bool operator==(const A&) const = default;\n")
            .empty());
}

TEST_CASE("lint requires a comment on declarations that only resemble exempt ones", "[tidy]") {
  CHECK_FALSE(FoundInClass("  int size(int of) const;\n").empty());
  CHECK_FALSE(FoundInClass("  int advance();\n").empty());
  CHECK_FALSE(FoundInClass("  explicit A(std::function<void()> done);\n").empty());
  CHECK_FALSE(FoundInClass("  using Done = std::function<void()>;\n").empty());
  CHECK_FALSE(FoundInClass("  struct B {};\n").empty());
  CHECK_FALSE(FoundInClass("  static constexpr int kMany = 7;\n").empty());
  CHECK_FALSE(FoundInClass("  void Do(bool override);\n").empty());
}

TEST_CASE("lint does not count a NOLINT or an unrelated comment as documentation", "[tidy]") {
  CHECK_FALSE(FoundInClass("  void Do();  // NOLINT(runtime/explicit)\n").empty());
  CHECK_FALSE(FoundInClass("  void Do(int /*unused*/) {}\n").empty());
  CHECK_FALSE(FoundInClass("  void Be();  // Is,\n              // more.\n  void Do();\n").empty());
  CHECK_FALSE(FoundInClass("  // Does.\n\n  void Do();\n").empty());
}

TEST_CASE("lint reports an enum value without a comment", "[tidy]") {
  CHECK_FALSE(FoundInHeader("// One.\nenum class E {\n  kA,  // first\n  kB,\n};\n").empty());
  CHECK_FALSE(FoundInHeader("// One.\nenum class E {\n  // A.\n  kA,\n\n  kB,\n};\n").empty());
  CHECK(
      FoundInHeader("// One.\nenum class E {\n  // Both.\n  kA,\n  kB = 2,  // two\n};\n").empty());
  CHECK(FoundInHeader("// One.\nenum class E { kA, kB };\n").empty());
}

TEST_CASE("lint reports an option field without a comment", "[tidy]") {
  const auto found = [](const std::string& type, const std::string& fields) {
    return FoundInHeader("// Some.\nstruct " + type + " {\n" + fields + "};\n");
  };
  CHECK_FALSE(found("AOptions", "  int a = 0;  // bytes\n  int b = 0;\n").empty());
  CHECK(found("AOptions", "  int a = 0;  // bytes\n  // bytes\n  int b = 0;\n").empty());
  CHECK_FALSE(found("ATuning", "  int topic = 0;\n").empty());
  CHECK_FALSE(found("B", "  int size = 0;\n").empty());
  CHECK(found("B", "  int64_t offset = 0;\n  std::string topic = {};\n").empty());
}

}  // namespace
}  // namespace eventlog::tidy
