// Implements `consume` without --group. Opens the log read-only, so another process may have it
// open.
#pragma once

#include "absl/status/status.h"
#include "cli/commands.h"
#include "cli/record_printer.h"

namespace eventlog::inline v1::cli {

// Prints the records that `command` selects. Returns any error from opening the log read-only, from
// the Consumer or from `printer`.
absl::Status ConsumeAsReader(const ConsumeCommand& command, RecordPrinter* printer);

}  // namespace eventlog::inline v1::cli
