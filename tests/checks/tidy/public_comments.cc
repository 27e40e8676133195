// Checks that every public declaration has a comment, unless its name is self-explanatory.
#include <algorithm>
#include <cctype>
#include <regex>
#include <utility>

#include "checks/tidy/checks.h"
#include "checks/tidy/outline.h"
#include "checks/tidy/source.h"

namespace eventlog::tidy {
namespace {

bool IsLower(char c) { return std::islower(static_cast<unsigned char>(c)) != 0; }

const Item* TypeAround(const std::vector<Item>& items, const Item& item) {
  if (item.parent < 0) return nullptr;
  const Item& parent = items[static_cast<std::size_t>(item.parent)];
  return parent.kind == Item::Kind::kType ? &parent : nullptr;
}

// Returns the text after the parameter list: "const", "= default", "override".
std::string_view AfterParameters(std::string_view head) {
  const std::size_t close = head.rfind(')');
  return close == kNone ? "" : head.substr(close + 1);
}

bool Has(std::string_view text, std::string_view word) { return !FindWord(text, word).empty(); }

// Returns whether a function needs no comment: operators, special members, overrides, and
// accessors, which are lower-case, const and without parameters.
bool ExplainsItself(const std::string& head, const std::string& name, const std::string& type) {
  const std::string_view behind = AfterParameters(head);
  if (Has(head, "operator") || Has(behind, "default") || Has(behind, "delete")) return true;
  if (Has(behind, "override")) return true;
  if (type.empty()) return false;
  const std::size_t open = head.find(name + "(");
  if (open == kNone) return false;
  const std::string_view call = std::string_view(head).substr(open + name.size());
  const bool no_parameters = call.starts_with("()");
  if (name == type) {
    return no_parameters || call.starts_with("(" + type + "&&)") ||
           call.starts_with("(const " + type + "&)");
  }
  return no_parameters && IsLower(name[0]) && Has(behind, "const");
}

// Matches friend and forward declarations, assertions, and standard-style aliases (value_type).
bool OnlyNames(const std::string& head, bool in_type) {
  for (const char* start : {"friend ", "static_assert", "class ", "struct ", "enum "}) {
    if (head.starts_with(start)) return true;
  }
  return in_type && head.starts_with("using ") && IsLower(head[6]);
}

// Matches fields with a standard record field name. Option structs are not exempt, because each
// option must document its default.
bool IsFieldOfRecords(const std::string& head, const std::string& type) {
  constexpr std::string_view kNames[] = {"group", "topic", "partition", "offset",
                                         "key",   "value", "headers",   "name"};
  if (type.ends_with("Options") || type.ends_with("Tuning")) return false;
  const std::string_view field = Trim(std::string_view(head).substr(0, head.find('=')));
  return std::any_of(std::begin(kNames), std::end(kNames), [&](std::string_view name) {
    return field.ends_with(" " + std::string(name));
  });
}

// Matches template specializations, which are documented at the primary template.
bool IsSpecialization(const Item& type) {
  static const std::regex specialized(R"((struct|class) \w+<)");
  return std::regex_search(type.head, specialized);
}

bool NeedsNoComment(const std::vector<Item>& items, const Item& item) {
  const Item* type = TypeAround(items, item);
  if (type != nullptr && IsSpecialization(*type)) return true;
  const std::string head = WithoutTemplates(item.head);
  if (item.kind == Item::Kind::kType) return IsSpecialization(item);
  if (item.kind == Item::Kind::kDeclaration && OnlyNames(head, type != nullptr)) return true;
  const std::string around = type == nullptr ? "" : NameOfScope(*type);
  const std::string name = NameOfFunction(item);
  if (!name.empty() || Has(head, "operator")) return ExplainsItself(head, name, around);
  return type != nullptr && IsFieldOfRecords(head, around);
}

bool IsHidden(const std::vector<Item>& items, const Item& item) {
  for (const Item* at = &item;; at = &items[static_cast<std::size_t>(at->parent)]) {
    if (at->access == Item::Access::kHidden) return true;
    if (at->kind == Item::Kind::kNamespace && NameOfScope(*at).ends_with("internal")) {
      return true;
    }
    if (at->parent < 0) return false;
  }
}

// The lines of a header, from 1.
class Page {
 public:
  explicit Page(const Split& split)
      : split_(split), code_(Lines(split_.code)), comments_(Lines(split_.comments)) {}

  std::string_view Code(int line) const { return Trim(At(code_, line)); }

  // Returns whether there is a comment on one of these lines, or directly above them.
  bool HasComment(int first_line, int last_line) const {
    for (int line = first_line; line <= last_line; ++line) {
      if (Explains(line)) return true;
    }
    return IsHeading(first_line - 1, first_line);
  }
  // In an enum, a comment applies to all values up to the next blank line.
  bool IsInGroup(int value_line) const {
    int line = value_line - 1;
    while (!Code(line).empty() || (Explains(line) && !IsHeading(line, value_line))) --line;
    return IsHeading(line, value_line);
  }

 private:
  // Matches a real comment, as opposed to a tool directive or the name of an unused parameter.
  bool Explains(int line) const {
    const std::string_view comment = Trim(At(comments_, line));
    if (!comment.starts_with("//")) return false;
    const std::string_view text = Trim(comment.substr(2));
    return !text.empty() && !text.starts_with("NOLINT") && !text.starts_with("IWYU");
  }
  // Matches a standalone comment that is indented like `line`. A comment that is indented further
  // continues a trailing comment above it.
  bool IsHeading(int comment_line, int line) const {
    return Explains(comment_line) && Code(comment_line).empty() &&
           At(comments_, comment_line).find_first_not_of(' ') ==
               At(code_, line).find_first_not_of(' ');
  }
  static std::string_view At(const std::vector<std::string_view>& lines, int line) {
    const auto index = static_cast<std::size_t>(line - 1);
    return line >= 1 && index < lines.size() ? lines[index] : std::string_view();
  }

  const Split split_;
  const std::vector<std::string_view> code_;
  const std::vector<std::string_view> comments_;
};

class Checker {
 public:
  explicit Checker(const SourceFile& file)
      : file_(file),
        split_(SplitSource(file.text)),
        page_(split_),
        items_(Outline(WithoutDirectives(split_.code))) {}

  Problems Run() {
    const Item* overload = nullptr;  // commented, and its overloads follow without a blank line
    for (const Item& item : items_) {
      if (item.kind == Item::Kind::kNamespace || IsHidden(items_, item)) continue;
      if (item.kind == Item::Kind::kType && item.head.starts_with("enum")) CheckValues(item);
      const std::string name = NameOfFunction(item);
      const bool shared = overload != nullptr && !name.empty() &&
                          NameOfFunction(*overload) == name &&
                          overload->last_line + 1 >= item.first_line;
      if (shared || page_.HasComment(item.first_line, item.last_head_line)) {
        overload = &item;
      } else if (!NeedsNoComment(items_, item)) {
        Add(item.first_line, std::string_view(item.head).substr(0, item.head.find('\n')));
      }
    }
    CheckMacros();
    return std::move(problems_);
  }

 private:
  void CheckValues(const Item& item) {
    for (int line = item.last_head_line + 1; line < item.last_line; ++line) {
      if (page_.Code(line).empty()) continue;
      const int first = line;
      while (!page_.Code(line).ends_with(',') && line + 1 < item.last_line) ++line;
      if (!page_.HasComment(first, line) && !page_.IsInGroup(first)) Add(first, page_.Code(first));
    }
  }

  // A name that ends in an underscore is a part of another macro.
  void CheckMacros() {
    constexpr std::string_view kDefine = "#define ";
    int line = 0;
    for (const std::string_view code : Lines(split_.code)) {
      ++line;
      if (!code.starts_with(kDefine)) continue;
      std::string_view name = code.substr(kDefine.size());
      name = name.substr(0, name.find_first_of(" ("));
      if (!name.ends_with('_') && !page_.HasComment(line, line)) Add(line, code);
    }
  }

  void Add(int line, std::string_view what) {
    problems_.push_back(Problem(file_.path, line, "has no comment: " + std::string(what)));
  }

  const SourceFile& file_;
  const Split split_;
  const Page page_;
  const std::vector<Item> items_;
  Problems problems_;
};

}  // namespace

Problems CheckPublicComments(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!file.path.starts_with("include/") || !IsCode(file.path)) continue;
    if (file.path.find("/internal/") != std::string::npos) continue;
    for (std::string& problem : Checker(file).Run()) problems.push_back(std::move(problem));
  }
  return problems;
}

}  // namespace eventlog::tidy
