// Formats command output as a text table or as JSON.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace eventlog::inline v1::cli {

// A text table. Columns are as wide as their longest cell and two spaces apart. Numeric columns are
// right-aligned. Lines have no trailing spaces.
class Table {
 public:
  explicit Table(std::vector<std::string> heading) { rows_.push_back(std::move(heading)); }
  // Adds a row, which must have as many cells as the heading. Escapes them with text::OnOneLine.
  void Add(std::vector<std::string> row);
  bool empty() const { return rows_.size() == 1; }
  // Returns one line for the heading and one per row. If lines would be wider than `max_columns`,
  // the cells of the first column are shortened.
  std::string ToString(std::size_t max_columns = std::string::npos) const;

 private:
  std::vector<std::vector<std::string>> rows_;
};

// Returns pretty-printed JSON. Replaces invalid UTF-8, which group and file names may contain.
std::string JsonReport(const nlohmann::ordered_json& json);

// Formats a list of names, one per line. With `json`, returns [{"KIND": "NAME"}, ...] instead,
// where KIND is `kind`, such as "topic". The other JSON reports use the same key for the name.
std::string NameReport(const std::string& kind, const std::vector<std::string>& names, bool json);

// Returns the keys of a map that is keyed by name.
template <typename ByName>
std::vector<std::string> NamesOf(const ByName& by_name) {
  std::vector<std::string> names;
  names.reserve(by_name.size());
  for (const auto& [name, value] : by_name) names.push_back(name);
  return names;
}

// Converts an optional number to a JSON number or null.
nlohmann::ordered_json OrNull(const std::optional<int64_t>& number);

// Formats a size, for example as "812 bytes", "1.5 KiB" or "64.0 MiB".
std::string HumanBytes(int64_t bytes);

}  // namespace eventlog::inline v1::cli
