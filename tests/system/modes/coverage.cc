#include "system/modes/coverage.h"

#include <algorithm>

#include "fmt/format.h"

namespace eventlog::test::modes {

std::string Coverage::ToString() const {
  std::string text = fmt::format("{:<22}", "fewest checks by fault");
  for (const std::string_view mode : kModeNames) text += fmt::format("{:>10}", mode);
  int combinations = 0;
  int seen = 0;
  for (std::size_t feature = 0; feature < Features().size(); ++feature) {
    text += fmt::format("\n{:<22}", Features()[feature].name);
    for (std::size_t mode = 0; mode < kModeNames.size(); ++mode) {
      if (Features()[feature].cells[mode].support == Cell::Support::kFault) {
        text += fmt::format("{:>10}", "-");
        continue;
      }
      int64_t fewest = INT64_MAX;
      for (std::size_t fault = 0; fault < kFaultNames.size(); ++fault) {
        if (!Applies(static_cast<Fault>(fault), static_cast<Mode>(mode))) continue;
        const int64_t count = counts_[feature][mode][fault];
        fewest = std::min(fewest, count);
        ++combinations;
        seen += count > 0 ? 1 : 0;
      }
      text += fmt::format("{:>10}", fewest);
    }
  }
  return text + fmt::format("\n{} of {} combinations of feature, mode and fault were checked\n",
                            seen, combinations);
}

}  // namespace eventlog::test::modes
