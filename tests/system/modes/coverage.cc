#include "system/modes/coverage.h"

#include <algorithm>

#include "fmt/format.h"

namespace eventlog::test::modes {

int64_t Coverage::FewestChecks(std::size_t feature, Mode mode) const {
  int64_t fewest = INT64_MAX;
  for (std::size_t fault = 0; fault < kFaultNames.size(); ++fault) {
    if (!Applies(static_cast<Fault>(fault), mode)) continue;
    fewest = std::min(fewest, counts_[feature][static_cast<std::size_t>(mode)][fault]);
  }
  return fewest;
}

bool Coverage::IsExtendedBy(const Plan& plan) const {
  for (const std::size_t feature : plan.features) {
    for (const Mode mode : plan.modes()) {
      if (FewestChecks(feature, mode) == 0) return true;
    }
  }
  return false;
}

bool Coverage::IsComplete() const {
  for (std::size_t feature = 0; feature < Features().size(); ++feature) {
    for (std::size_t mode = 0; mode < kModeNames.size(); ++mode) {
      if (FewestChecks(feature, static_cast<Mode>(mode)) == 0) return false;
    }
  }
  return true;
}

std::string Coverage::ToString() const {
  std::string text = fmt::format("{:<22}", "fewest checks by fault");
  for (const std::string_view mode : kModeNames) text += fmt::format("{:>10}", mode);
  int combinations = 0;
  int seen = 0;
  for (std::size_t feature = 0; feature < Features().size(); ++feature) {
    text += fmt::format("\n{:<22}", Features()[feature].name);
    for (std::size_t mode = 0; mode < kModeNames.size(); ++mode) {
      text += fmt::format("{:>10}", FewestChecks(feature, static_cast<Mode>(mode)));
      for (std::size_t fault = 0; fault < kFaultNames.size(); ++fault) {
        if (!Applies(static_cast<Fault>(fault), static_cast<Mode>(mode))) continue;
        ++combinations;
        seen += counts_[feature][mode][fault] > 0 ? 1 : 0;
      }
    }
  }
  return text + fmt::format("\n{} of {} combinations of feature, mode and fault were checked\n",
                            seen, combinations);
}

}  // namespace eventlog::test::modes
