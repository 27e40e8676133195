#include "format/growth_history.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxHistoryBytes = 64 << 10;

std::optional<Growth> ParseGrowth(const std::string& text) {
  const std::vector<std::string> fields = absl::StrSplit(text, ':');
  Growth growth;
  if (fields.size() != 3 || !absl::SimpleAtoi(fields[0], &growth.leader_epoch) ||
      !absl::SimpleAtoi(fields[1], &growth.new_count)) {
    return std::nullopt;
  }
  for (const auto end : absl::StrSplit(fields[2], ',')) {
    if (!absl::SimpleAtoi(end, &growth.end_offsets.emplace_back())) return std::nullopt;
  }
  if (growth.new_count <= std::ssize(growth.end_offsets)) return std::nullopt;
  return growth;
}

}  // namespace

std::vector<Growth> GrowthHistoryOf(const CatalogTopic& topic) {
  std::vector<Growth> history;
  for (const auto& [key, text] : topic.configs) {
    if (key != kGrowthHistoryKey) continue;
    for (const auto entry : absl::StrSplit(text, ';')) {
      if (auto growth = ParseGrowth(std::string(entry))) history.push_back(*std::move(growth));
    }
  }
  return history;
}

void SetGrowthHistory(const std::vector<Growth>& history, CatalogTopic* topic) {
  std::erase_if(topic->configs, [](const auto& pair) { return pair.first == kGrowthHistoryKey; });
  std::string text;
  for (auto growth = history.rbegin(); growth != history.rend(); ++growth) {
    const std::string entry =
        fmt::format("{}:{}:{}{}", growth->leader_epoch, growth->new_count,
                    absl::StrJoin(growth->end_offsets, ","), text.empty() ? "" : ";");
    if (!text.empty() && text.size() + entry.size() > kMaxHistoryBytes) break;
    text.insert(0, entry);
  }
  if (!text.empty()) topic->configs.emplace_back(kGrowthHistoryKey, std::move(text));
}

}  // namespace eventlog::inline v1::internal
