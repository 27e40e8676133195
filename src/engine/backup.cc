#include "backup/backup.h"

#include <optional>
#include <string>

#include "base/error.h"
#include "engine/engine.h"

namespace eventlog::inline v1::internal {

absl::Status Engine::Backup(std::string_view directory, const BackupOptions& options) {
  if (kind() != LogKind::kDisk) {
    return absl::FailedPreconditionError(
        kind() == LogKind::kMemory
            ? "cannot back up an in-memory log: it has no files"
            : "cannot back up a replica: the copy would duplicate its identity");
  }
  // Make a checkpoint first. Afterwards there is little journal data to copy, and the journal has
  // space for appends while the backup reads it. If the disk is full, continue without the
  // checkpoint.
  const absl::Status checkpoint = is_read_only() ? absl::OkStatus() : MakeCheckpoint();
  if (!checkpoint.ok() && !IsDiskFull(checkpoint)) return checkpoint;
  const auto hold_metadata = [this](absl::FunctionRef<void()> read) {
    MutexLock changing(&topic_change_mutex_);
    MutexLock checkpointing(&checkpoint_mutex_);
    read();
  };
  const auto check_open = [this](int64_t) {  // lets Close and Reopen abort the backup
    absl::Status entered = gate_.Enter();
    if (entered.ok()) gate_.Leave();
    return entered;
  };
  const bool has_own_files = !is_read_only() && sharing_ == nullptr;
  std::optional<Gate::Outside> outside;
  if (is_guest()) outside.emplace(&gate_);  // so the backup does not block a failover
  return BackUp({.file_system = has_own_files ? file_system_ : options_.file_system,
                 .log_directory = options_.directory,
                 .directory = std::string(directory),
                 .options = options,
                 .clock = clock(),
                 .hold_metadata = hold_metadata,
                 .on_copied = check_open});
}

}  // namespace eventlog::inline v1::internal
