// Helpers with which CLI commands open a log.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::cli {

// Whether a command may run while other processes have the log open.
enum class LogAccess {
  kShared,  // falls back to kExclusive if the file system or a resource limit prevents sharing
  kExclusive,
};

// Opens a log. Waits up to 500 ms for the directory lock, because another process may hold it
// briefly. If recovery finds that acknowledged records were lost, prints the losses to standard
// error, because opening the log again will not report them. Fails with PermissionDenied if root
// would create the log in an existing directory of another user.
absl::StatusOr<Log> OpenLog(LogOptions options, LogAccess log_access = LogAccess::kShared);

// Opens an existing log. Does not create one.
absl::StatusOr<Log> OpenExistingLog(const std::string& directory);
// Opens a log for a long-running command, which prints storage errors. It is shared only with
// `options.shared`.
absl::StatusOr<Log> OpenToRun(LogOptions options);
// Returns the options with which OpenToRun would open the log, or the error of its checks.
absl::StatusOr<LogOptions> OptionsToRun(LogOptions options);
// Like OpenToRun, for a command that becomes the owner of a shared log. It keeps the current
// owner's size limits if they are above the defaults, because the application relies on them.
absl::StatusOr<Log> OpenToOwn(const std::string& directory, int64_t max_record_bytes);
// Reopens the log if a disk error has poisoned it (made it reject writes). The error may be
// transient, and no other code in this process would reopen the log. Returns an error if the server
// cannot continue.
absl::Status ReopenIfPoisoned(Log* log);

// Opens a log read-only, which works while another process has it open. If `follows` is true,
// records that are written after this call also become visible.
absl::StatusOr<Log> OpenToRead(const std::string& directory, bool follows = true);

// Opens a log for commands that copy records. Raises the record and write size limits, so that the
// log accepts any record that an application could have written.
absl::StatusOr<Log> OpenForCopies(const std::string& directory, OpenMode mode);

// Returns one "lost acknowledged records: ..." line per affected partition.
std::string LossesIn(const RecoveryReport& report, RecoveryMode mode);

}  // namespace eventlog::inline v1::cli
