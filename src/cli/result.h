// Maps the result of a command to an exit code and an error message.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/output.h"

namespace eventlog::inline v1::cli {

inline constexpr int kExitGood = 0;
inline constexpr int kExitFailed = 1;  // corruption was found, or the command failed
inline constexpr int kExitUsage = 2;   // invalid command line
inline constexpr int kExitFenced = 3;  // another backup has taken over the store

// Formats an error as "CORRUPT_DATA: message". The prefix is the error reason, or the status code
// if there is no reason. For a locked log, appends the list of commands that do not need the lock.
std::string Describe(const absl::Status& status);
// Returns kExitUsage for an invalid command line, kExitGood for OK and for Cancelled (the reader
// closed the output pipe), and otherwise kExitFailed.
int ExitCodeOf(const absl::Status& status);

// Prints the last output of a command that has succeeded, and returns its exit code.
absl::StatusOr<int> PrintReport(std::string_view report, Output* output);

}  // namespace eventlog::inline v1::cli
