#include "checks/docs/options_page.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <limits>
#include <regex>
#include <utility>

#include "base/assert.h"
#include "checks/tidy/source.h"
#include "support/log_files.h"
#include "support/paths.h"

namespace eventlog::test {
namespace {

using tidy::Trim;

std::vector<std::string> CellsOf(std::string_view line) {
  std::vector<std::string> cells;
  for (std::size_t at = 1; at < line.size();) {
    const std::size_t end = std::min(line.find('|', at), line.size());
    cells.emplace_back(Trim(line.substr(at, end - at)));
    at = end + 1;
  }
  return cells;
}

// Returns the fields of the struct that begins at `lines[at]`. The headers are formatted, so a
// field begins at the struct's indentation plus two.
std::vector<OptionField> FieldsAt(const std::vector<std::string_view>& lines, std::size_t at) {
  static const std::regex field(R"((.*) (\w+) = ([^;]*);.*)");
  const std::size_t indent = lines[at].find_first_not_of(' ');
  std::vector<OptionField> fields;
  while (lines[++at].find_first_not_of(' ') != indent) {
    const std::string_view first = Trim(lines[at]);
    if (lines[at].find_first_not_of(' ') != indent + 2 || first.starts_with("//")) continue;
    std::string text(first);
    for (std::size_t next = at + 1; !text.contains(';'); ++next)
      text += " " + std::string(Trim(lines[next]));
    if (std::smatch parts; std::regex_match(text, parts, field)) {
      fields.push_back(
          {parts[1], parts[2], parts[3], tidy::CommentAbove(lines, static_cast<int>(at) + 1)});
    }
  }
  return fields;
}

}  // namespace

std::vector<std::string> SplitWords(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(", "), text.size());
    std::string word(text.substr(0, end));
    std::erase(word, '`');
    words.push_back(std::move(word));
    text.remove_prefix(std::min(end + 2, text.size()));
  }
  return words;
}

OptionsPage ReadOptionsPage(const std::string& path) {
  const std::string text = ReadFileText(SourcePath(path));
  OptionsPage page;
  std::vector<OptionRow>* rows = nullptr;
  for (const std::string_view line : tidy::Lines(text)) {
    if (line.starts_with("## ")) rows = &page[std::string(line.substr(3))];
    if (rows == nullptr || !line.starts_with("| `")) continue;
    const std::vector<std::string> cells = CellsOf(line);
    EVENTLOG_ASSERT(cells.size() == 4);
    rows->push_back({SplitWords(cells[0])[0], cells[1], cells[2], cells[3]});
  }
  return page;
}

std::map<std::string, std::vector<OptionField>> ReadOptionFields() {
  static const std::regex begin(R"( *struct (\w*(Options|Tuning)) \{)");
  std::map<std::string, std::vector<OptionField>> fields;
  for (const tidy::SourceFile& header : tidy::ReadTree(SourcePath("include"))) {
    const std::vector<std::string_view> lines = tidy::Lines(header.text);
    for (std::size_t at = 0; at < lines.size(); ++at) {
      const std::string line(lines[at]);
      if (std::smatch name; std::regex_match(line, name, begin))
        fields[name[1]] = FieldsAt(lines, at);
    }
  }
  return fields;
}

std::map<std::string, std::vector<std::string>> ReadEnumerators() {
  static const std::regex token(R"(enum class (\w+)[ :\w]*\{|\bk[A-Z]\w*|\})");
  std::map<std::string, std::vector<std::string>> enums;
  for (const tidy::SourceFile& header : tidy::ReadTree(SourcePath("include"))) {
    const std::string code = tidy::SplitSource(header.text).code;
    std::vector<std::string>* names = nullptr;
    for (std::sregex_iterator at(code.begin(), code.end(), token), end; at != end; ++at) {
      if ((*at)[1].matched || at->str() == "}") {
        names = (*at)[1].matched ? &enums[(*at)[1]] : nullptr;
      } else if (names != nullptr) {
        names->push_back(at->str());
      }
    }
  }
  return enums;
}

Amount ParseAmount(std::string_view text) {
  constexpr double kInfinite = std::numeric_limits<double>::infinity();
  constexpr double kDay = 24 * 3'600'000.0;
  static const std::map<std::string, double, std::less<>> units = {{"", 1},
                                                                   {"KiB", 1 << 10},
                                                                   {"MiB", 1 << 20},
                                                                   {"GiB", 1 << 30},
                                                                   {"TiB", 1024.0 * (1 << 30)},
                                                                   {"ms", 1},
                                                                   {"s", 1000},
                                                                   {"min", 60'000},
                                                                   {"h", 3'600'000},
                                                                   {"day", kDay},
                                                                   {"days", kDay}};
  if (text == "infinite" || text == "unlimited") return {kInfinite, 1};
  std::string digits(text.substr(0, text.find(' ')));
  std::erase(digits, ',');
  const std::string_view unit = text.substr(std::min(text.find(' ') + 1, text.size()));
  const double number = std::strtod(digits.c_str(), nullptr);
  // Durations in years are approximate.
  if (unit == "years") return {number * 365.25 * kDay, 365.25 * kDay};
  const auto found = units.find(text.find(' ') == std::string_view::npos ? "" : unit);
  EVENTLOG_ASSERT(found != units.end());
  return {number * found->second, 1};
}

Limits ParseLimits(const std::string& values) {
  if (values.empty() || std::isdigit(static_cast<unsigned char>(values[0])) == 0) return {};
  Limits limits = {.any = true};
  std::string_view range = values;
  constexpr std::string_view kAnd = ", and ";
  if (const std::size_t more = range.find(kAnd); more != std::string_view::npos) {
    limits.other = range.substr(more + kAnd.size());
    range = range.substr(0, more);
  }
  const std::size_t to = range.find(" to ");
  const std::size_t end = std::min(to, range.find(" or more"));
  EVENTLOG_ASSERT(end != std::string_view::npos);
  limits.least = ParseAmount(range.substr(0, end));
  limits.most = ParseAmount(to == std::string_view::npos ? "infinite" : range.substr(to + 4));
  return limits;
}

}  // namespace eventlog::test
