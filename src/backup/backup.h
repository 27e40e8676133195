// Backs up and restores a log. A backup only reads the log's files, so it works in the writer's
// process (Log::Backup) and outside it (`eventlog backup`).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "backup/cut.h"
#include "backup/segment_copier.h"
#include "eventlog/clock.h"
#include "eventlog/file_system.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// What a successful backup run found in the previous backup.
struct BackupFindings {
  // With BackupOptions::force, the error that the run would have returned without it.
  absl::Status overridden = {};
  // The corrupt or missing files that the run replaced. Empty unless `overridden` is OK.
  std::vector<std::string> repaired = {};
};

struct BackupInput {
  FileSystem* file_system = nullptr;  // the file system of both directories
  std::string log_directory = {};     // the log to copy
  std::string directory = {};         // the directory that receives the copy
  BackupOptions options = {};
  Clock* clock = Clock::System();
  Overlap overlap = Overlap::kNever;
  HoldMetadata hold_metadata = [](const auto& read) { read(); };
  OnCopied on_copied = [](int64_t) { return absl::OkStatus(); };
  BackupFindings* findings = nullptr;  // optional output of BackUp
};

// Implements Log::Backup. In addition to its errors, returns NotFound (kDirectoryNotFound) if the
// source contains no log, and Unavailable if the log keeps changing faster than it can be copied.
absl::Status BackUp(const BackupInput& input);

// Implements Log::Restore. `input.log_directory` is the backup to restore. `input.options` is
// ignored.
absl::Status Restore(const BackupInput& input);

// Returns the start time of the backup run that created the backup in `directory`. NotFound
// (kDirectoryNotFound): the directory contains no log. FailedPrecondition: the log is not a backup,
// or was opened for writing. DataLoss: its metadata is missing or corrupt.
absl::StatusOr<absl::Time> ReadBackupTime(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::internal
