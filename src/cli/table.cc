#include "cli/table.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/shorten.h"
#include "fmt/format.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

bool IsNumber(const std::string& cell) {
  return cell == "-" || cell.find_first_not_of("0123456789.") == std::string::npos;
}

}  // namespace

void Table::Add(std::vector<std::string> row) {
  for (std::string& cell : row) cell = text::OnOneLine(cell);
  rows_.push_back(std::move(row));
}

std::string Table::ToString(std::size_t max_columns) const {
  const std::size_t columns = rows_[0].size();
  std::vector<std::size_t> widths(columns, 0);
  std::vector<bool> numbers(columns, true);
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    for (std::size_t k = 0; k < columns; ++k) {
      widths[k] = std::max(widths[k], rows_[i][k].size());
      if (i > 0 && !IsNumber(rows_[i][k])) numbers[k] = false;
    }
  }
  constexpr std::size_t kMinColumns = 10;  // minimum width of the first column
  std::size_t others = 0;
  for (std::size_t k = 1; k < columns; ++k) others += 2 + widths[k];
  widths[0] = std::min(widths[0], std::max(max_columns, others + kMinColumns) - others);
  std::string text;
  for (const std::vector<std::string>& row : rows_) {
    std::string line;
    for (std::size_t k = 0; k < columns; ++k) {
      if (k > 0) line += "  ";
      const std::string cell = k == 0 ? Shorten(row[k], widths[k]) : row[k];
      line += numbers[k] ? fmt::format("{:>{}}", cell, widths[k])
                         : fmt::format("{:<{}}", cell, widths[k]);
    }
    line.resize(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

std::string JsonReport(const nlohmann::ordered_json& json) {
  return json.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

std::string NameReport(const std::string& kind, const std::vector<std::string>& names, bool json) {
  std::string lines;
  auto list = nlohmann::ordered_json::array();
  for (const std::string& name : names) {
    lines += text::OnOneLine(name) + "\n";
    list.push_back({{kind, name}});
  }
  return json ? JsonReport(list) : lines;
}

nlohmann::ordered_json OrNull(const std::optional<int64_t>& number) {
  return number.has_value() ? nlohmann::ordered_json(*number) : nlohmann::ordered_json(nullptr);
}

std::string HumanBytes(int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} bytes", bytes);
  double value = static_cast<double>(bytes);
  const char* unit = "";
  for (const char* next : {"KiB", "MiB", "GiB", "TiB"}) {
    if (value < 1024) break;
    value /= 1024;
    unit = next;
  }
  return fmt::format("{:.1f} {}", value, unit);
}

}  // namespace eventlog::inline v1::cli
