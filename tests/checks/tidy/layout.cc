#include <algorithm>
#include <set>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

using Paths = std::set<std::string, std::less<>>;

// Words of a CMakeLists.txt, comments included.
std::set<std::string_view> WordsOf(std::string_view text) {
  std::set<std::string_view> words;
  constexpr std::string_view kSeparators = " \t\r\n()\"";
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t start = text.find_first_not_of(kSeparators, at);
    if (start == std::string_view::npos) break;
    at = std::min(text.find_first_of(kSeparators, start), text.size());
    words.insert(text.substr(start, at - start));
  }
  return words;
}

}  // namespace

Problems CheckSourcesAreBuilt(const Tree& tree) {
  Paths listed;
  for (const SourceFile& file : tree) {
    if (NameOf(file.path) != "CMakeLists.txt") continue;
    for (const std::string_view word : WordsOf(file.text)) {
      listed.insert(Resolve(FolderOf(file.path), word));
    }
  }
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!file.path.ends_with(".cc") || listed.contains(file.path)) continue;
    // Where each source is its own executable, listing the executable's name is enough.
    const bool program = file.path.starts_with("examples/") || file.path.starts_with("benchmarks/");
    if (program && listed.contains(file.path.substr(0, file.path.size() - 3))) continue;
    problems.push_back(Problem(file.path, 1, "not listed in any CMakeLists.txt"));
  }
  return problems;
}

Problems CheckTestNames(const Tree& tree) {
  constexpr std::string_view kStart = "TEST_CASE(";
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!file.path.starts_with("tests/") || !file.path.ends_with(".cc")) continue;
    const std::string code = SplitSource(file.text).code;
    for (const std::size_t at : FindWord(code, "TEST_CASE")) {
      const std::string_view rest = std::string_view(file.text).substr(at);
      if (!rest.starts_with(kStart)) continue;
      const std::size_t open = rest.find('"') + 1;
      const std::string_view name = rest.substr(open, rest.find('"', open) - open);
      if (name.find(' ') != std::string_view::npos && !name.starts_with('[')) continue;
      problems.push_back(Problem(file.path, LineOf(file.text, at),
                                 "a test name must be a sentence that states a behavior, not \"" +
                                     std::string(name) + "\""));
    }
  }
  return problems;
}

}  // namespace eventlog::tidy
