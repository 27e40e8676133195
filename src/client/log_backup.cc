// Implements Log::Backup.
#include <optional>
#include <string>

#include "backup/backup.h"
#include "backup/replica_state.h"
#include "base/error.h"
#include "engine/call.h"
#include "engine/cluster_handles.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/topics/topic_manager.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

absl::Status BackUpOpenLog(Engine* engine, std::string_view directory,
                           const BackupOptions& options) {
  if (engine->options().memory || engine->options().directory == kMemoryReplicaDirectory) {
    return absl::FailedPreconditionError("cannot back up an in-memory log: it has no files");
  }
  // Make a checkpoint first. Afterwards there is little journal data to copy, and the journal has
  // space for appends while the backup reads it. If the disk is full, continue without the
  // checkpoint.
  const bool writes_files = engine->role().writes_files();
  const absl::Status checkpoint = writes_files ? engine->checkpointer()->Make() : absl::OkStatus();
  if (!checkpoint.ok() && !IsDiskFull(checkpoint)) return checkpoint;
  const auto hold_metadata = [engine](absl::FunctionRef<void()> read) {
    const TopicManager::Guard no_topic_change(engine->topic_manager());
    const Checkpointer::Guard no_checkpoint(engine->checkpointer());
    read();
  };
  const auto check_open = [engine](int64_t) {  // lets Close and Reopen abort the backup
    return engine->gate()->Check();
  };
  const bool has_own_files = writes_files && engine->role().sharing() == nullptr;
  std::optional<Gate::Outside> outside;
  // Leave the gate, so that the backup does not block a change of owner.
  if (engine->role().sharing() != nullptr) outside.emplace(engine->gate());
  return BackUp({.file_system = has_own_files ? engine->storage().file_system()
                                              : engine->options().file_system,
                 .log_directory = engine->options().directory,
                 .directory = std::string(directory),
                 .options = options,
                 .clock = engine->clock(),
                 .overlap = engine->storage().overlap(),
                 .hold_metadata = hold_metadata,
                 .on_copied = check_open});
}

}  // namespace
}  // namespace internal

absl::Status Log::Backup(std::string_view directory, const BackupOptions& options) const {
  if (cluster_ != nullptr) return cluster_->Backup();
  const internal::Call call(state_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return internal::BackUpOpenLog(state_.get(), directory, options);
}

}  // namespace eventlog::inline v1
