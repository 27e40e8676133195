// Renders the screen of `eventlog top`.
#pragma once

#include <optional>
#include <string>

#include "cli/output.h"
#include "cli/top_rates.h"

namespace eventlog::inline v1::cli {

// Returns tables of the busiest topics and of the groups with the highest lag, limited to the
// window's height and width. Without a window, includes all rows. Line breaks in names are escaped.
std::string TopText(const std::string& directory, LogRates rates,
                    const std::optional<Window>& window);

}  // namespace eventlog::inline v1::cli
