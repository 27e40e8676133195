#include <algorithm>
#include <optional>
#include <set>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

// A folder of src/ or src/components/ may include itself, public headers and folders of a lower
// layer. If `only` is set, it is limited to those folders. Folders of the same layer never include
// each other.
struct Layer {
  std::string_view folder;
  int layer;
  std::string_view only = "any";
};
constexpr Layer kLayers[] = {
    {"base", 0},
    {"io", 1},
    {"format", 1},
    {"os/posix", 2, "base io"},
    {"os/linux", 3, "base io os/posix"},
    {"os/darwin", 3, "base io os/posix"},
    {"os/windows", 2, "base io"},
    {"os/fallback", 2, "base io"},
    {"segment", 2},
    {"journal", 2},
    {"partition", 3},
    {"catalog", 4},
    {"group", 5},
    {"inspect", 6, "base io format segment group"},
    {"backup", 7},
    {"engine", 8},
    {"client", 9},
    {"supervisor", 9, "base"},
    {"multiprocess/protocol", 10},
    {"multiprocess/guest", 11},
    {"multiprocess/owner", 11},
    {"multiprocess", 12},
    // src/components/
    {"replication", 10},
    {"testing", 10, "base io"},
    {"curl", 9, ""},
    {"coordination", 10, "base curl"},
    {"connect", 10, "base format catalog group engine client supervisor"},
    {"connect/postgres", 11, "base io connect text"},
    {"connect/mysql", 11, "base io format group text"},
    {"connect/sqlite", 11, "base io os/posix connect text"},
    {"connect/http", 11, "base curl format io text"},
    {"streams", 10, "base supervisor"},
    {"event_store", 10, "base supervisor"},
    {"continuous_backup", 10, "base io format segment partition catalog group inspect backup"},
    {"continuous_backup/encryption", 11, "base io continuous_backup"},
    {"kafka_client", 11, "base io format catalog group engine client connect"},
    {"pipeline", 11, ""},
    {"connect/mqtt", 12, "base io net"},
    {"net", 10, "base io os/posix"},
    {"text", 10, "base"},
    {"kafka/protocol", 11},
    {"kafka/request", 12},
    {"kafka/security", 13},
    {"kafka/transactions", 13},
    {"kafka/topics", 14},
    {"kafka/groups", 15},
    {"kafka/http", 15},
    {"kafka/console", 16},
    {"kafka/registry", 16},
    {"kafka/control", 17},
    {"kafka/fixtures", 17},
    {"kafka", 18},
    {"wasm", 19,
     "base io engine net kafka/console kafka/http kafka/request kafka/security kafka/topics"},
    {"cli/mirror", 19, "base cli text"},
    {"cli", 18,
     "base io format backup group inspect catalog multiprocess net text pipeline kafka/console "
     "kafka/topics event_store"},
};

constexpr std::string_view kCoreDependencies[] = {"absl",  "fmt",        "xxhash.h",
                                                  "lz4.h", "lz4frame.h", "lz4hc.h"};
constexpr std::string_view kHiddenDependencies[] = {"fmt", "xxhash.h", "lz4.h", "lz4frame.h",
                                                    "lz4hc.h"};

const Layer* FindLayer(std::string_view folder) {
  if (folder.starts_with("engine/")) folder = "engine";  // its parts call each other
  const auto* found = std::find_if(std::begin(kLayers), std::end(kLayers),
                                   [&](const Layer& layer) { return layer.folder == folder; });
  return found == std::end(kLayers) ? nullptr : found;
}

template <typename Range>
bool Contains(const Range& range, std::string_view word) {
  return std::find(std::begin(range), std::end(range), word) != std::end(range);
}

// "format/record.h": "format", "kafka/protocol/wire.h": "kafka/protocol".
std::string_view DirectoryOf(std::string_view path) { return path.substr(0, path.rfind('/')); }

struct Include {
  int line;
  std::string_view path;
  std::string_view first;  // up to the first '/'
  bool quoted;
};

std::vector<Include> Includes(const SourceFile& file) {
  std::vector<Include> includes;
  const std::string code = SplitSource(file.text).code;
  const auto code_lines = Lines(code);
  const auto lines = Lines(file.text);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!Trim(code_lines[i]).starts_with("#include")) continue;
    const std::size_t open = lines[i].find_first_of("\"<");
    const std::size_t close = lines[i].find_first_of("\">", open + 1);
    if (open == std::string_view::npos || close == std::string_view::npos) continue;
    const std::string_view path = lines[i].substr(open + 1, close - open - 1);
    includes.push_back(
        {static_cast<int>(i) + 1, path, path.substr(0, path.find('/')), lines[i][open] == '"'});
  }
  return includes;
}

// Returns "kafka/topics" for "src/components/kafka/topics/records.cc". Empty outside source
// folders.
std::string_view SourceFolderOf(std::string_view path) {
  for (const std::string_view parent : {"src/components/", "src/"}) {
    if (!path.starts_with(parent)) continue;
    path.remove_prefix(parent.size());
    return path.find('/') == std::string_view::npos ? std::string_view() : DirectoryOf(path);
  }
  return {};
}

// Returns whether the space-separated list contains the folder.
bool Lists(std::string_view folders, std::string_view folder) {
  const std::string word = " " + std::string(folder) + " ";
  return (" " + std::string(folders) + " ").find(word) != std::string::npos;
}

// Returns why `from` may not include `to`, or nullopt if it may.
std::optional<std::string> Violation(const Layer& from, const Layer& to) {
  if (from.folder == to.folder) return std::nullopt;
  const std::string both = std::string(from.folder) + "/ includes " + std::string(to.folder) + "/";
  if (from.only != "any" && !Lists(from.only, to.folder)) {
    return both + ": it may include " +
           (from.only.empty() ? "public headers only" : std::string(from.only) + " only");
  }
  if (to.layer < from.layer) return std::nullopt;
  return both + ": layer " + std::to_string(from.layer) + " may include lower layers only, not " +
         std::to_string(to.layer);
}

}  // namespace

Problems CheckLayers(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    const std::string_view folder = SourceFolderOf(file.path);
    if (folder.empty() || !IsCode(file.path)) continue;
    const Layer* from = FindLayer(folder);
    if (from == nullptr) {
      problems.push_back(Problem(file.path, 1, "its folder is not in the table of layers"));
      continue;
    }
    for (const Include& include : Includes(file)) {
      if (!include.quoted || include.first == "eventlog" || include.first == "absl") continue;
      const Layer* to = FindLayer(DirectoryOf(include.path));
      if (to == nullptr) continue;
      const auto violation = Violation(*from, *to);
      if (violation) problems.push_back(Problem(file.path, include.line, *violation));
    }
  }
  return problems;
}

Problems CheckPublicIncludes(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!file.path.starts_with("include/") || !IsCode(file.path)) continue;
    for (const Include& include : Includes(file)) {
      const bool foreign = include.quoted && include.first != "eventlog" &&
                           include.first != "absl" && include.path != "eventlog_built_abi.h";
      if (!foreign && !Contains(kHiddenDependencies, include.first)) continue;
      problems.push_back(Problem(file.path, include.line,
                                 "a public header includes " + std::string(include.path)));
    }
  }
  return problems;
}

Problems CheckUsersIncludes(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool user =
        file.path.starts_with("examples/") || file.path.starts_with("tests/system/scenario/");
    if (!user || !IsCode(file.path)) continue;
    for (const Include& include : Includes(file)) {
      // The fixtures of unit tests include private headers.
      const bool fixture = include.first == "core" || include.first == "components";
      if (!include.quoted ||
          (!fixture && include.first != "os" && FindLayer(include.first) == nullptr))
        continue;
      problems.push_back(
          Problem(file.path, include.line,
                  "must use only public headers, but includes " + std::string(include.path)));
    }
  }
  return problems;
}

Problems CheckDependencies(const Tree& tree) {
  Problems problems;
  static const std::set<std::string_view> system_folders = {"sys", "linux"};
  for (const SourceFile& file : tree) {
    // Components have their own dependencies. The core may use only kCoreDependencies.
    const bool is_core = file.path.starts_with("src/") && !file.path.starts_with("src/components/");
    if (!IsCode(file.path) || !is_core) continue;
    for (const Include& include : Includes(file)) {
      const bool of_tree =
          include.first == "eventlog" || FindLayer(DirectoryOf(include.path)) != nullptr;
      const bool allowed = of_tree || Contains(kCoreDependencies, include.first);
      const bool foreign = include.quoted || (include.path.find('/') != std::string_view::npos &&
                                              !system_folders.contains(include.first));
      if (allowed || !foreign) continue;
      problems.push_back(
          Problem(file.path, include.line,
                  std::string(include.path) + " is not an allowed dependency of the core"));
    }
  }
  return problems;
}

Problems CheckPortability(const Tree& tree) {
  constexpr std::string_view kComponents[] = {"connect",     "continuous_backup", "event_store",
                                              "replication", "streams",           "testing"};
  // These depend on the CPU, not on the system.
  constexpr std::string_view kCompilerHeaders[] = {"cpuid.h", "x86intrin.h"};
  constexpr std::string_view kSystemMacros[] = {"__linux__", "__unix__", "__APPLE__", "__MACH__",
                                                "__GLIBC__", "_WIN32",   "_WIN64"};
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool is_portable =
        file.path.starts_with("src/components/")
            ? Contains(kComponents, SourceFolderOf(file.path))
            : file.path.starts_with("include/") || file.path.starts_with("src/");
    if (!IsCode(file.path) || !is_portable || file.path.starts_with("src/os/")) continue;
    const auto report = [&](int line, std::string_view what) {
      problems.push_back(Problem(file.path, line, std::string(what) + " belongs in src/os/"));
    };
    for (const Include& include : Includes(file)) {
      const bool is_of_system = !include.quoted && include.path.ends_with(".h") &&
                                !Contains(kCoreDependencies, include.first) &&
                                !Contains(kCompilerHeaders, include.path);
      if (is_of_system || include.first == "os") report(include.line, include.path);
    }
    for (const std::string_view macro : kSystemMacros) {
      for (const std::size_t at : FindWord(file.text, macro)) report(LineOf(file.text, at), macro);
    }
  }
  return problems;
}

}  // namespace eventlog::tidy
