#include <unistd.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "backup/backup.h"
#include "backup/backup_directory.h"
#include "base/mutex.h"
#include "cli/commands.h"
#include "cli/disk_usage.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/file_system.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "inspect/stored_log.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

int64_t SegmentBytes(const std::string& log_directory) {
  return BytesUnder(internal::SegmentsDirectory(log_directory), ".log");
}

// The end offset of each partition, keyed by topic ID and partition number.
using Ends = std::map<std::pair<int32_t, int32_t>, int64_t>;

// Returns the end offset of each partition of the backup in `directory`.
absl::StatusOr<Ends> EndsOf(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto log,
                            inspect::StoredLog::ReadOnce(FileSystem::Posix(), directory));
  Ends ends;
  for (const internal::CatalogTopic* const topic : log.Topics()) {
    for (int32_t number = 0; number < topic->partitions; ++number) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto partition, log.OpenPartition(*topic, number));
      ends[{topic->id, number}] = partition.end_offset();
    }
  }
  return ends;
}

int64_t CountNew(Ends older, const Ends& ends) {
  int64_t count = 0;
  for (const auto& [partition, end] : ends) count += std::max<int64_t>(end - older[partition], 0);
  return count;
}

// Calls `copy`, which is internal::BackUp or internal::Restore, and shows a progress bar while it
// runs.
absl::Status Copy(absl::Status (*copy)(const internal::BackupInput&), internal::BackupInput input,
                  const std::string& activity, bool shows_progress) {
  Progress progress(
      {.what = activity + " " + input.log_directory, .total = SegmentBytes(input.log_directory)},
      shows_progress);
  input.file_system = FileSystem::Posix();
  input.overlap = internal::Overlap::kIfSlow;
  internal::Mutex mutex;
  input.on_copied = [&](int64_t bytes) {
    const internal::MutexLock lock(&mutex);
    progress.Add(bytes);
    return absl::OkStatus();
  };
  return copy(input);
}

}  // namespace

absl::StatusOr<int> RunBackup(const BackupCommand& command, Output* output) {
  // Resolve the target's path first. The backup replaces the target directory, and if that is the
  // working directory, a relative path no longer leads to it.
  const std::string target = internal::ResolveTarget(FileSystem::Posix(), command.target);
  const auto older = EndsOf(target);
  internal::BackupFindings findings;
  EVENTLOG_RETURN_IF_ERROR(Copy(internal::BackUp,
                                {.log_directory = command.directory,
                                 .directory = command.target,
                                 .options = {.verify = command.verify, .force = command.force},
                                 .findings = &findings},
                                "backing up", command.progress));
  for (const std::string& path : findings.repaired) {
    Note(fmt::format(
        "repaired {}, which was corrupt or missing in the previous backup; check the backup's disk",
        path));
  }
  if (!findings.overridden.ok()) {
    Note("--force discarded the previous backup: " + std::string(findings.overridden.message()));
  }
  std::string text =
      fmt::format("{} has a backup of {}", command.target, HumanBytes(SegmentBytes(target)));
  // End offsets give the number of new records only if the new backup continues the previous one.
  if (older.ok() && findings.overridden.ok()) {
    EVENTLOG_ASSIGN_OR_RETURN(const Ends ends, EndsOf(target));
    text += fmt::format(", new records since the last one: {}", CountNew(*older, ends));
  }
  return PrintReport(text + "\n", output);
}

void NoteRootOwnership(const std::string& directory) {
  // Neither the backup's owner nor the parent directory's reliably identifies the service's user.
  if (geteuid() == 0) {
    Note(
        fmt::format("the restored log belongs to root, and no other user can open it; if the "
                    "service runs as another user, run `chown -R USER: {}`",
                    directory));
  }
}

absl::StatusOr<int> RunRestore(const RestoreCommand& command, Output* output) {
  EVENTLOG_RETURN_IF_ERROR(Copy(internal::Restore,
                                {.log_directory = command.backup, .directory = command.directory},
                                "restoring", command.progress));
  NoteRootOwnership(command.directory);
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Time time,
                            internal::ReadBackupTime(FileSystem::Posix(), command.directory));
  return PrintReport(fmt::format("restored {} as of {}: {} verified\n", command.directory,
                                 text::TimeText(absl::ToUnixMillis(time)),
                                 HumanBytes(SegmentBytes(command.directory))),
                     output);
}

}  // namespace eventlog::inline v1::cli
