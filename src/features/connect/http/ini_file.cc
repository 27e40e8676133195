#include "connect/http/ini_file.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::map<std::string, IniSection>> ParseIni(const std::string& path,
                                                           const std::string& text) {
  std::map<std::string, IniSection> sections;
  IniSection* section = nullptr;
  std::string parent;
  std::size_t parent_indent = 0;
  int number = 0;
  for (const absl::string_view raw : absl::StrSplit(text, '\n')) {
    const auto invalid = [&path, at = ++number](std::string_view why) {
      return absl::UnauthenticatedError(fmt::format("{}:{}: {}", path, at, why));
    };
    const std::string_view line = ToStd(absl::StripAsciiWhitespace(raw));
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    const auto indent = static_cast<std::size_t>(line.data() - raw.data());
    const bool is_nested = !parent.empty() && indent > parent_indent;
    if (!is_nested && line[0] == '[' && line.rfind(']') != std::string_view::npos) {
      const auto added = sections.try_emplace(std::string(line.substr(1, line.rfind(']') - 1)));
      if (!added.second) return invalid("this section is repeated");
      section = &added.first->second;
      parent.clear();
      continue;
    }
    const std::size_t equals = line.find_first_of("=:");
    if (section == nullptr || equals == std::string_view::npos) {
      return invalid("expected [section], or name = value in a section");
    }
    if (is_nested && !(*section)[parent].empty()) return invalid("this setting is indented");
    std::string name = absl::AsciiStrToLower(ToAbsl(line.substr(0, equals)));
    absl::StripAsciiWhitespace(&name);
    if (is_nested) {
      name = absl::StrCat(parent, ".", name);
    } else {
      parent = name;
      parent_indent = indent;
    }
    const absl::string_view value = absl::StripAsciiWhitespace(ToAbsl(line.substr(equals + 1)));
    if (!section->emplace(name, value).second) return invalid("this setting is repeated");
  }
  if (const auto defaults = sections.extract("DEFAULT")) {
    for (auto& [name, each] : sections) each.merge(IniSection(defaults.mapped()));
  }
  return sections;
}

}  // namespace eventlog::inline v1::internal
