#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

bool IsContinuation(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

int Columns(std::string_view line) {
  int columns = 0;
  for (const char c : line) columns += IsContinuation(c) ? 0 : 1;
  return columns;
}

std::string TooMany(std::string_view what, int count, std::string_view of, int max) {
  return std::string(what) + " has " + std::to_string(count) + " " + std::string(of) +
         ", at most " + std::to_string(max) + " are allowed";
}

}  // namespace

Problems CheckFileLines(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    const int lines = static_cast<int>(Lines(file.text).size());
    if (!IsCode(file.path) || lines <= kMaxFileLines) continue;
    problems.push_back(Problem(file.path, lines, TooMany("it", lines, "lines", kMaxFileLines)));
  }
  return problems;
}

Problems CheckColumns(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsCode(file.path) && NameOf(file.path) != "CMakeLists.txt" && file.path != "dev") continue;
    int number = 0;
    for (const std::string_view line : Lines(file.text)) {
      ++number;
      const int columns = Columns(line);
      if (columns <= kMaxColumns) continue;
      problems.push_back(
          Problem(file.path, number, TooMany("the line", columns, "columns", kMaxColumns)));
    }
  }
  return problems;
}

}  // namespace eventlog::tidy
