#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

// A folder of src/ may include itself, public headers, base/ and the folders that it lists, which
// must precede it. The names omit features/, services/ and support/, as includes do.
struct Layer {
  std::string_view folder;
  std::string_view includes;
};
constexpr Layer kLayers[] = {
    // The core
    {"base", ""},
    {"io", ""},
    {"format", ""},
    {"os/posix", "io"},
    {"os/linux", "io os/posix"},
    {"os/darwin", "io os/posix"},
    {"os/windows", "io"},
    {"os/fallback", "io"},
    {"segment", "io format"},
    {"journal", "io format"},
    {"partition", "io format segment journal"},
    {"catalog", "io format"},
    {"group", "format partition catalog"},
    {"inspect", "io format segment group"},
    {"backup", "io format segment journal partition catalog group inspect"},
    {"engine", "io format segment journal partition catalog group inspect backup"},
    {"client", "io format partition group backup engine"},
    {"supervisor", ""},
    {"multiprocess/protocol", "io format partition group engine"},
    {"multiprocess/guest", "io format partition group engine multiprocess/protocol"},
    {"multiprocess/owner", "io format journal partition group engine client multiprocess/protocol"},
    {"multiprocess",
     "io format engine client multiprocess/protocol multiprocess/guest multiprocess/owner"},
    // support/
    {"curl", ""},
    {"net", "io os/posix"},
    {"testing", ""},
    {"text", ""},
    // features/
    {"event_store", "supervisor"},
    {"streams", "supervisor"},
    {"connect", "catalog group engine client supervisor"},
    {"connect/http", "io format curl text"},
    {"connect/mqtt", "io net"},
    {"connect/mysql", "io format group text"},
    {"connect/postgres", "io text connect"},
    {"connect/sqlite", "io os/posix text connect"},
    {"pipeline", ""},
    // services/
    {"coordination", "curl"},
    {"replication", "io format segment partition backup engine client"},
    {"remote/protocol", "format group engine client multiprocess/protocol"},
    {"remote/client", "io partition engine client remote/protocol"},
    {"remote/server", "io format group engine client multiprocess/owner remote/protocol"},
    {"continuous_backup", "io format segment partition catalog group inspect backup"},
    {"continuous_backup/encryption", "io continuous_backup"},
    {"kafka_client", "io format segment partition catalog group engine client connect"},
    {"kafka/protocol", "format net"},
    {"kafka/request", "format catalog group engine net kafka/protocol"},
    {"kafka/security", "format engine net kafka/protocol kafka/request"},
    {"kafka/transactions", "format partition engine kafka/protocol kafka/request"},
    {"kafka/topics",
     "format partition catalog engine client net kafka/protocol kafka/request kafka/transactions"},
    {"kafka/groups",
     "format partition catalog group engine client net kafka/protocol kafka/request kafka/security "
     "kafka/transactions kafka/topics"},
    {"kafka/http", "engine net text kafka/security kafka/topics"},
    {"kafka/console",
     "format partition group engine client net text kafka/security kafka/topics kafka/http"},
    {"kafka",
     "io catalog engine client net kafka/protocol kafka/request kafka/security kafka/transactions "
     "kafka/topics kafka/groups kafka/http kafka/console"},
    // The test broker and the CLI
    {"test_broker/clients", "format catalog engine kafka/protocol kafka/request kafka"},
    {"test_broker/cluster",
     "engine net kafka/protocol kafka/request kafka/security kafka/topics kafka "
     "test_broker/clients"},
    {"test_broker/registry", "net text kafka/security kafka/http"},
    {"test_broker/fixtures",
     "catalog engine net text kafka/protocol kafka/request kafka/topics kafka/http "
     "test_broker/clients "
     "test_broker/registry"},
    {"test_broker/control",
     "catalog engine net text kafka/request kafka/topics kafka/groups kafka/http "
     "test_broker/clients test_broker/cluster test_broker/registry"},
    {"test_broker",
     "catalog client kafka/topics kafka test_broker/clients test_broker/cluster "
     "test_broker/registry test_broker/fixtures "
     "test_broker/control"},
    {"test_broker/wasm",
     "io engine net kafka/security kafka/topics kafka/http kafka/console test_broker/clients"},
    {"cli",
     "io format catalog group inspect backup multiprocess net text event_store pipeline "
     "replication kafka/topics kafka/console"},
    {"cli/mirror", "text cli"},
};
constexpr std::string_view kGroups[] = {"src/features/", "src/services/", "src/support/"};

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

// Returns the path by which a file of src/ is included.
std::string_view IncludedAs(std::string_view path) {
  for (const std::string_view group : kGroups) {
    if (path.starts_with(group)) return path.substr(group.size());
  }
  return path.starts_with("src/") ? path.substr(4) : "";
}

// Returns "kafka/topics" for "src/services/kafka/topics/records.cc". Empty outside source folders.
std::string_view SourceFolderOf(std::string_view path) {
  return IncludedAs(path).contains('/') ? DirectoryOf(IncludedAs(path)) : "";
}

bool IsCore(std::string_view path) {
  const Layer* const layer = FindLayer(SourceFolderOf(path));
  return layer != nullptr && layer <= FindLayer("multiprocess");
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
  if (to.folder != "base" && !Lists(from.includes, to.folder))
    return both + ", which is not in its list";
  return &to < &from ? std::nullopt : std::optional(both + ", which comes later in the table");
}

// Returns a header of the storage that `path` is or includes, or "". Skips the `visited` ones.
std::string_view StorageBehind(std::string_view path,
                               const std::map<std::string_view, std::vector<Include>>& headers,
                               std::set<std::string_view>* visited) {
  if (path.starts_with("segment/") || path.starts_with("journal/")) return path;
  if (!headers.contains(path) || !visited->insert(path).second) return "";
  for (const Include& include : headers.at(path)) {
    const std::string_view found = StorageBehind(include.path, headers, visited);
    if (!found.empty()) return found;
  }
  return "";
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

Problems CheckStorageIsHidden(const Tree& tree) {
  std::map<std::string_view, std::vector<Include>> headers;
  for (const SourceFile& file : tree) {
    if (file.path.ends_with(".h")) headers[IncludedAs(file.path)] = Includes(file);
  }
  Problems problems;
  std::set<std::string_view> visited;
  for (const SourceFile& file : tree) {
    const bool is_above =
        file.path.starts_with("src/services/kafka/") || file.path.starts_with("src/test_broker/") ||
        file.path.starts_with("src/cli/") || file.path.starts_with("src/features/");
    if (!is_above || !IsCode(file.path)) continue;
    for (const Include& include : Includes(file)) {
      const std::string storage(StorageBehind(include.path, headers, &visited));
      if (storage.empty()) continue;
      problems.push_back(
          Problem(file.path, include.line,
                  "it includes " + storage + " through " + std::string(include.path)));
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
    if (!IsCode(file.path) || !IsCore(file.path)) continue;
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
    const bool is_portable = file.path.starts_with("include/") || IsCore(file.path) ||
                             Contains(kComponents, SourceFolderOf(file.path));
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
