#include "checks/docs/options_page.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <limits>
#include <regex>
#include <utility>

#include "base/assert.h"
#include "checks/tidy/outline.h"
#include "checks/tidy/source.h"
#include "support/log_files.h"
#include "support/paths.h"

namespace eventlog::test {
namespace {

using tidy::Item;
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

// A public header and its declarations.
struct Header {
  tidy::Split split;
  std::string text;
  std::vector<Item> items;
};

std::vector<Header> ReadHeaders() {
  std::vector<Header> headers;
  for (const tidy::SourceFile& file : tidy::ReadTree(SourcePath("include"))) {
    Header& header = headers.emplace_back();
    header.split = tidy::SplitSource(file.text);
    header.text = file.text;
    header.items = tidy::Outline(tidy::WithoutDirectives(header.split.code));
  }
  return headers;
}

// Returns the lines of an item in `text`, joined into one.
std::string TextOf(const Item& item, std::string_view text) {
  const std::vector<std::string_view> lines = tidy::Lines(text);
  std::string joined;
  for (int line = item.first_line; line <= item.last_line; ++line) {
    joined += Trim(lines[static_cast<std::size_t>(line - 1)]);
    joined += ' ';
  }
  return joined;
}

OptionField FieldOf(const Item& item, const std::string& header) {
  const std::string text = TextOf(item, header);
  const std::size_t equals = text.find(" = ");
  EVENTLOG_ASSERT(equals != std::string::npos);
  const std::size_t name = text.rfind(' ', equals - 1);
  const std::size_t end = text.find(';', equals);
  return {text.substr(0, name), text.substr(name + 1, equals - name - 1),
          text.substr(equals + 3, end - equals - 3),
          tidy::CommentAbove(tidy::Lines(header), item.first_line)};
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
  std::vector<std::string> columns;
  for (const std::string_view line : tidy::Lines(text)) {
    if (line.starts_with("## ")) rows = &page[std::string(line.substr(3))];
    if (rows == nullptr || !line.starts_with("| ")) continue;
    const std::vector<std::string> cells = CellsOf(line);
    if (!cells[0].starts_with('`')) {
      columns = cells;
      continue;
    }
    EVENTLOG_ASSERT(cells.size() == columns.size() && columns[1] == "default");
    const bool has_values = columns[2] == "values";
    rows->push_back({SplitWords(cells[0]), cells[1], has_values ? cells[2] : ""});
  }
  return page;
}

std::map<std::string, std::vector<OptionField>> ReadOptionFields() {
  std::map<std::string, std::vector<OptionField>> fields;
  for (const Header& header : ReadHeaders()) {
    for (const Item& item : header.items) {
      if (!tidy::IsField(item)) continue;
      const Item& scope = header.items[static_cast<std::size_t>(item.parent)];
      const std::string name = tidy::NameOfScope(scope);
      const bool is_options = name.ends_with("Options") || name.ends_with("Tuning");
      if (scope.kind != Item::Kind::kType || !is_options) continue;
      fields[name].push_back(FieldOf(item, header.text));
    }
  }
  return fields;
}

std::map<std::string, std::vector<std::string>> ReadEnumerators() {
  static const std::regex enumerator(R"(\bk[A-Z]\w*)");
  std::map<std::string, std::vector<std::string>> enums;
  for (const Header& header : ReadHeaders()) {
    for (const Item& item : header.items) {
      if (item.kind != Item::Kind::kType || !item.head.starts_with("enum class ")) continue;
      const std::string text = TextOf(item, header.split.code);
      std::vector<std::string>& names = enums[tidy::NameOfScope(item)];
      for (std::sregex_iterator at(text.begin(), text.end(), enumerator), end; at != end; ++at) {
        names.push_back(at->str());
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
