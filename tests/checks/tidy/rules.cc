// Promises and format rules are list items with an id: "- <a id="logs"></a>**A log logs.** ...".
// Their tests refer to that id in a tag, prefixed with the kind of list.
#include <algorithm>
#include <map>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

struct List {
  std::string_view page;
  std::string_view heading;
  std::string_view kind;  // before the id in a tag
};

// The ids of the list, with their lines.
std::map<std::string_view, int> IdsOf(const List& list, std::string_view text, Problems* problems) {
  constexpr std::string_view kId = "- <a id=\"";
  std::map<std::string_view, int> ids;
  bool listed = false;
  int number = 0;
  for (const std::string_view line : Lines(text)) {
    ++number;
    if (line.starts_with("## ")) listed = line == list.heading;
    if (!listed || !line.starts_with("- ")) continue;
    if (line.starts_with(kId)) {
      ids.emplace(line.substr(kId.size(), line.find('"', kId.size()) - kId.size()), number);
    } else {
      problems->push_back(Problem(list.page, number, "has no id for tests to refer to"));
    }
  }
  return ids;
}

Problems CheckTags(const Tree& tree, const List& list) {
  const auto page =
      std::find_if(tree.begin(), tree.end(), [&](const auto& f) { return f.path == list.page; });
  if (page == tree.end()) return {};
  Problems problems;
  const std::map<std::string_view, int> ids = IdsOf(list, page->text, &problems);
  std::map<std::string_view, int> untested = ids;
  const std::string tag = "[" + std::string(list.kind) + ":";
  for (const SourceFile& file : tree) {
    if (!file.path.starts_with("tests/") && !file.path.starts_with("examples/")) continue;
    const std::string_view text = file.text;
    for (std::size_t at = text.find(tag); at != kNone; at = text.find(tag, at + 1)) {
      const std::string_view id =
          text.substr(at + tag.size(), text.find(']', at) - at - tag.size());
      untested.erase(id);
      if (ids.contains(id)) continue;
      problems.push_back(Problem(file.path, LineOf(text, at),
                                 std::string(list.page) + " has no id " + std::string(id)));
    }
  }
  for (const auto& [id, line] : untested) {
    problems.push_back(
        Problem(list.page, line, "no test has the tag " + tag + std::string(id) + "]"));
  }
  return problems;
}

}  // namespace

Problems CheckPromisesAreTested(const Tree& tree) {
  return CheckTags(tree, {"docs/reference/guarantees.md", "## Promises", "promise"});
}

Problems CheckRulesAreTested(const Tree& tree) {
  return CheckTags(tree, {"docs/format.md", "## Recovery", "rule"});
}

}  // namespace eventlog::tidy
