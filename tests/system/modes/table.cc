#include "system/modes/table.h"

#include <algorithm>
#include <fstream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/assert.h"
#include "eventlog/errors.h"
#include "support/paths.h"

namespace eventlog::test::modes {
namespace {

template <typename Names>
std::size_t IndexIn(const Names& names, const std::string& name) {
  const auto found = std::ranges::find(names, name);
  EVENTLOG_ASSERT(found != names.end());
  return static_cast<std::size_t>(found - names.begin());
}

std::vector<Feature> ReadTable() {
  constexpr std::array<std::string_view, 4> kSupports = {"yes", "read", "standby", "no"};
  std::vector<Feature> features;
  std::ifstream file(SourcePath("tests/system/modes/supported_modes.txt"));
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line[0] == '#') continue;
    if (line[0] != ' ') {
      features.push_back({.name = line});
      continue;
    }
    std::vector<std::string> fields = absl::StrSplit(line, '|');
    for (std::string& field : fields) absl::StripAsciiWhitespace(&field);
    features.back().cells[IndexIn(kModeNames, fields.at(0))] = {
        static_cast<Cell::Support>(IndexIn(kSupports, fields.at(1))), fields.at(2)};
  }
  EVENTLOG_ASSERT(!features.empty() && features.size() <= kMaxFeatures);
  return features;
}

}  // namespace

bool Cell::Names(const absl::Status& status) const {
  if (ReasonOf(status) != ErrorReason::kNone) return ErrorReasonName(ReasonOf(status)) == error;
  return absl::StatusCodeToString(status.code()) == error ||
         std::string(status.message()).starts_with(error + ":");
}

const std::vector<Feature>& Features() {
  static const auto* const features = new std::vector(ReadTable());
  return *features;
}

}  // namespace eventlog::test::modes
