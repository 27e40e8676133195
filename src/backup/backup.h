// Backs up and restores a log. A backup only reads the log's files, so it works in the writer's
// process (Log::Backup) and outside it (`eventlog backup`).
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "backup/cut.h"
#include "backup/segment_copier.h"
#include "eventlog/clock.h"
#include "eventlog/file_system.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct BackupInput {
  FileSystem* file_system = nullptr;  // has both directories
  std::string log_directory = {};     // the source
  std::string directory = {};         // the target
  BackupOptions options = {};
  Clock* clock = Clock::System();
  HoldMetadata hold_metadata = [](const auto& read) { read(); };
  OnCopied on_copied = [](int64_t) { return absl::OkStatus(); };
};

// As Log::Backup. Also NotFound (kDirectoryNotFound: there is no log), and Unavailable if the log
// keeps changing faster than it can be copied.
absl::Status BackUp(const BackupInput& input);

// As Log::Restore. The source is the backup, and `options` has no effect.
absl::Status Restore(const BackupInput& input);

// When the run that made this backup began. NotFound (kDirectoryNotFound: there is no log);
// FailedPrecondition: the log is not a backup, or was opened for writing; DataLoss.
absl::StatusOr<absl::Time> ReadBackupTime(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::internal
