#include "base/did_you_mean.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace eventlog::inline v1::internal {

std::size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);  // row[j]: distance from a[0, i) to b[0, j)
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i + 1;
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t replaced = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({replaced, diagonal + 1, row[j] + 1});
    }
  }
  return row.back();
}

std::string DidYouMean(std::string_view name, const std::vector<std::string>& names) {
  constexpr std::size_t kLetters = 3;  // one edit is allowed per this many characters
  std::string_view nearest;
  std::size_t fewest = name.size() + 1;
  for (const std::string& each : names) {
    const std::size_t differences = EditDistance(name, each);
    if (differences >= fewest || differences * kLetters > each.size()) continue;
    nearest = each;
    fewest = differences;
  }
  return nearest.empty() ? "" : "; did you mean " + std::string(nearest) + "?";
}

}  // namespace eventlog::inline v1::internal
