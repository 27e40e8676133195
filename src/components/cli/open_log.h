// How the tool's commands open a log.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::cli {

// Whom a command can work beside.
enum class Beside {
  kSharers,  // processes that share the log: it joins them
  kNobody,
};

// Waits half a second for another process that has the log open, which may be a short command.
// Tells on standard error which acknowledged records a recovery has lost, because no later opening
// reports that again.
absl::StatusOr<Log> OpenLog(LogOptions options, Beside beside = Beside::kSharers);

// Opens a log that must exist already.
absl::StatusOr<Log> OpenExistingLog(const std::string& directory);

// Opens a log that another process may have open, and changes nothing. `follows`: it also shows
// what is written later.
absl::StatusOr<Log> OpenToRead(const std::string& directory, bool follows = true);

// For commands that copy records: takes those as large as any program may have written.
absl::StatusOr<Log> OpenForCopies(const std::string& directory, OpenMode mode);

// "lost acknowledged records: ...", one line for each partition.
std::string LossesIn(const RecoveryReport& report, RecoveryMode mode);

}  // namespace eventlog::inline v1::cli
