// Makes an example fail if its results differ from what its comments describe.
#pragma once

#include <iostream>
#include <string>

#include "absl/status/status.h"

inline absl::Status Expect(bool holds, const std::string& fact) {
  return holds ? absl::OkStatus() : absl::InternalError("check failed: " + fact);
}

// Prints any error, and returns the exit code for `main`.
inline int ExitCode(const absl::Status& status) {
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
