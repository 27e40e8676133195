// Runs another program and captures its output. Linux only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

struct ChildResult {
  bool has_failed = false;  // it has exited with another status than 0, or was killed
  std::string output = {};
  std::string errors = {};
};

// Runs `command`, a program in the PATH followed by its arguments, without a shell and without
// input. Blocks until it exits. Kills it and fails if it exceeds `timeout` or writes over 1 MiB.
absl::StatusOr<ChildResult> RunChild(std::vector<std::string> command, absl::Duration timeout);

}  // namespace eventlog::inline v1::internal
