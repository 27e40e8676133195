#include "cli/top_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "cli/shorten.h"
#include "cli/table.h"
#include "fmt/format.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

// Truncates the topic table and the group table to fit a terminal with `rows` lines. Each table
// gets half of the lines, plus any that the other table does not need.
void KeepWhatFits(int rows, LogRates* rates) {
  // Lines not available for table rows: the summary, headings, blank lines and the cursor's line.
  constexpr int kOtherRows = 7;
  const auto room = static_cast<std::size_t>(std::max(rows - kOtherRows, 2));
  const std::size_t topics = std::min(rates->topics.size(), room);
  const std::size_t groups = std::min(rates->groups.size(), std::max(room / 2, room - topics));
  rates->groups.resize(groups);
  rates->topics.resize(std::min(topics, room - groups));
}

std::string RateText(double per_second) {
  const bool is_slow = per_second > 0 && per_second < 10;
  return fmt::format("{:.{}f}", per_second, is_slow ? 1 : 0);
}

std::string LeftText(const std::optional<absl::Duration>& left) {
  if (!left.has_value()) return "never";
  if (*left == absl::ZeroDuration()) return "now";
  if (*left < absl::Minutes(2)) return fmt::format("in {:.0f} s", absl::ToDoubleSeconds(*left));
  if (*left < absl::Hours(2)) return fmt::format("in {:.0f} min", absl::ToDoubleMinutes(*left));
  if (*left < absl::Hours(48)) return fmt::format("in {:.0f} h", absl::ToDoubleHours(*left));
  return fmt::format("in {:.0f} days", absl::ToDoubleHours(*left) / 24);
}

}  // namespace

std::string TopText(const std::string& directory, LogRates rates,
                    const std::optional<Window>& window) {
  int64_t records = 0;
  double appended_per_second = 0;
  for (const LogRates::Topic& topic : rates.topics) {
    records += topic.records;
    appended_per_second += topic.appended_per_second;
  }
  const std::string sums =
      fmt::format(": {} topics, {} groups, {} records, {} a second\n", rates.topics.size(),
                  rates.groups.size(), records, RateText(appended_per_second));
  std::size_t columns = std::string::npos;
  if (window.has_value()) {
    columns = static_cast<std::size_t>(window->columns);
    KeepWhatFits(window->rows - (rates.may_have_gaps ? 2 : 0), &rates);
  }
  Table topics({"topic", "partitions", "records", "a second"});
  for (const LogRates::Topic& topic : rates.topics) {
    topics.Add({topic.name, std::to_string(topic.partitions), std::to_string(topic.records),
                RateText(topic.appended_per_second)});
  }
  Table groups({"group", "behind", "a second", "caught up"});
  for (const LogRates::Group& group : rates.groups) {
    groups.Add({group.name, std::to_string(group.behind), RateText(group.done_per_second),
                LeftText(group.left)});
  }
  std::string text =
      Shorten(text::OnOneLine(directory), columns - std::min(columns, sums.size() - 1));
  text += sums;
  if (!topics.empty()) text += "\n" + topics.ToString(columns);
  if (!groups.empty()) text += "\n" + groups.ToString(columns);
  if (rates.may_have_gaps) {
    text += "\n" + Shorten("Record counts are upper bounds: they count offsets.", columns) + "\n";
  }
  return text;
}

}  // namespace eventlog::inline v1::cli
