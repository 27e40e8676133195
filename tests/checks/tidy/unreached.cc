// Checks that each entry of tests/checks/coverage/unreached.txt still matches a source line. This
// is much faster than measuring coverage.
#include <algorithm>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

bool HasLine(const Tree& tree, std::string_view path, std::string_view wanted) {
  const auto file = std::find_if(tree.begin(), tree.end(),
                                 [path](const SourceFile& each) { return each.path == path; });
  if (file == tree.end()) return false;
  const std::vector<std::string_view> lines = Lines(file->text);
  return std::any_of(lines.begin(), lines.end(),
                     [wanted](std::string_view line) { return Trim(line) == wanted; });
}

}  // namespace

Problems CheckUnreached(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (file.path != "tests/checks/coverage/unreached.txt") continue;
    const std::vector<std::string_view> rows = Lines(file.text);
    for (std::size_t i = 0; i < rows.size(); ++i) {
      const std::string_view row = rows[i];
      if (row.empty() || row.starts_with('#')) continue;
      const std::string_view path = row.substr(0, row.find(' '));
      const std::size_t begin = std::min(row.find('`'), row.size() - 1) + 1;
      if (HasLine(tree, path, row.substr(begin, row.find('`', begin) - begin))) continue;
      problems.push_back(Problem(file.path, static_cast<int>(i + 1),
                                 "the line is no longer in " + std::string(path)));
    }
  }
  return problems;
}

}  // namespace eventlog::tidy
