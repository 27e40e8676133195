// Graceful shutdown of long-running commands on SIGINT and SIGTERM.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "cli/output.h"

namespace eventlog::inline v1::cli {

// Installs handlers that record SIGINT and SIGTERM instead of terminating the process.
void StopOnSignals();
// Returns whether SIGINT or SIGTERM has been received since the call of StopOnSignals.
bool StopRequested();
// Like StopRequested, but ignores signals from the terminal (Ctrl-C), which reach the whole process
// group.
bool StopRequestedHere();
// Blocks until SIGINT or SIGTERM is received. Server commands call it after printing their address.
// Returns Cancelled if the output pipe is closed, which means that the process that started the
// server has exited. Calls `health_check` periodically, and returns its first error.
absl::Status WaitForStop(
    Output* output,
    absl::FunctionRef<absl::Status()> health_check = [] { return absl::OkStatus(); });

}  // namespace eventlog::inline v1::cli
