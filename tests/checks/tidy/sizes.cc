#include <algorithm>

#include "checks/tidy/checks.h"
#include "checks/tidy/outline.h"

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

std::vector<Item> OutlineOf(const SourceFile& file) {
  return Outline(WithoutDirectives(SplitSource(file.text).code));
}

bool IsLibraryCode(const SourceFile& file) {
  return (file.path.starts_with("include/") || file.path.starts_with("src/")) && IsCode(file.path);
}

// Returns, for each item, how many of the items directly inside it satisfy `counts`.
std::vector<int> CountMembers(const std::vector<Item>& items, bool (*counts)(const Item&)) {
  std::vector<int> members(items.size(), 0);
  for (const Item& item : items) {
    if (item.parent >= 0 && counts(item)) ++members[static_cast<std::size_t>(item.parent)];
  }
  return members;
}

bool DefinesEngineMethod(const Item& item) {
  if (!IsMethod(item)) return false;
  const std::string head = WithoutTemplates(item.head);
  const std::string before = head.substr(0, head.find('('));
  const std::string name = before.substr(before.find_last_of(" \n") + 1);
  return name.starts_with("Engine::") || name.find("::Engine::") != kNone;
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

Problems CheckFunctionLines(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsCode(file.path)) continue;
    for (const Item& item : OutlineOf(file)) {
      const int lines = item.last_line - item.first_line + 1;
      if (item.kind != Item::Kind::kFunction || lines <= kMaxFunctionLines) continue;
      problems.push_back(Problem(file.path, item.first_line,
                                 TooMany(NameOfFunction(item), lines, "lines", kMaxFunctionLines)));
    }
  }
  return problems;
}

Problems CheckOptionCounts(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsLibraryCode(file)) continue;
    const std::vector<Item> items = OutlineOf(file);
    const std::vector<int> fields = CountMembers(items, IsField);
    for (std::size_t i = 0; i < items.size(); ++i) {
      const std::string name = NameOfScope(items[i]);
      const bool options = items[i].kind == Item::Kind::kType && name.ends_with("Options");
      if (!options || fields[i] <= kMaxOptions) continue;
      problems.push_back(
          Problem(file.path, items[i].first_line, TooMany(name, fields[i], "fields", kMaxOptions)));
    }
  }
  return problems;
}

Problems CheckMethodCounts(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsLibraryCode(file)) continue;
    const std::vector<Item> items = OutlineOf(file);
    const std::vector<int> methods = CountMembers(items, IsMethod);
    for (std::size_t i = 0; i < items.size(); ++i) {
      if (items[i].kind != Item::Kind::kType) continue;
      const std::string name = NameOfScope(items[i]);
      const bool is_exception = name == "Partition" && file.path == "src/partition/partition.h";
      const int max = is_exception ? kMaxPartitionMethods : kMaxMethods;
      if (methods[i] <= max) continue;
      problems.push_back(
          Problem(file.path, items[i].first_line, TooMany(name, methods[i], "methods", max)));
    }
  }
  return problems;
}

// src/components/wasm is exempt, because it replaces these files instead of adding to them.
Problems CheckEngineFiles(const Tree& tree) {
  std::string paths;
  int files = 0;
  for (const SourceFile& file : tree) {
    if (!IsLibraryCode(file) || file.path.starts_with("src/components/wasm/")) continue;
    const std::vector<Item> items = OutlineOf(file);
    if (std::none_of(items.begin(), items.end(), DefinesEngineMethod)) continue;
    paths += " " + file.path;
    ++files;
  }
  if (files <= kMaxEngineFiles) return {};
  return {Problem("src/engine/engine.h", 1,
                  TooMany("Engine", files, "source files", kMaxEngineFiles) + ":" + paths)};
}

}  // namespace eventlog::tidy
