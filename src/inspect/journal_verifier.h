// The part of `verify` that checks the journal files.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "inspect/verify_report.h"

namespace eventlog::inline v1::inspect {

// Checks that the journal of a closed log has all its files, and all groups that are known to have
// been synced. If `checkpoint` is nullopt, only the files are checked. Adds findings to *report.
absl::Status VerifyJournal(FileSystem* file_system, const std::string& log_directory,
                           const std::optional<internal::Checkpoint>& checkpoint,
                           VerifyReport* report);

}  // namespace eventlog::inline v1::inspect
