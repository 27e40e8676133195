// The commands `health` and `connector adopt`, and the health section of `events describe`.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/output.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::cli {

struct RunnerCommand {
  std::string directory = {};
  std::string name = {};  // for `health`, empty means all runners
  bool json = false;
};
absl::StatusOr<int> RunHealth(const RunnerCommand& command, Output* output);
absl::StatusOr<int> RunConnectorAdopt(const RunnerCommand& command, Output* output);

// Returns a paragraph for each runner that is stuck, with its records and its error.
std::string TextOfStuck(const std::vector<RunnerHealth>& runners);
nlohmann::ordered_json JsonOfRunners(const std::vector<RunnerHealth>& runners);
bool IsAnyStuck(const std::vector<RunnerHealth>& runners);

}  // namespace eventlog::inline v1::cli
