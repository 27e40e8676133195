#include "engine/storage/destroy.h"

#include "base/bytes.h"
#include "base/error.h"
#include "catalog/pending_catalog.h"
#include "format/catalog_file.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

// Checks that the directory contains a log. Only the catalog's magic number is checked, so that a
// corrupt log can be deleted too. Finding the subdirectories "segments" and "journal" would not be
// enough, because other applications use those names too.
absl::Status CheckIsLog(FileSystem* file_system, const std::string& directory) {
  const absl::Status not_a_log =
      MakeError(absl::StatusCode::kFailedPrecondition, directory + ": not a log");
  auto catalog = file_system->OpenFile(CatalogPath(directory), FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(catalog.status())) {
    // An interrupted DestroyLog may have left only the lock file.
    EVENTLOG_ASSIGN_OR_RETURN(const auto names, file_system->List(directory));
    const bool lock_only = names.size() == 1 && directory + "/" + names[0] == LockPath(directory);
    return lock_only ? absl::OkStatus() : not_a_log;
  }
  if (absl::IsFailedPrecondition(catalog.status())) return not_a_log;
  EVENTLOG_RETURN_IF_ERROR(catalog);
  char magic[sizeof(uint32_t)] = {};
  EVENTLOG_RETURN_IF_ERROR((*catalog)->ReadAt(0, absl::MakeSpan(magic)));
  return LoadLe<uint32_t>(magic) == kCatalogFormat.magic ? absl::OkStatus() : not_a_log;
}

}  // namespace

absl::Status DestroyLog(FileSystem* file_system, const std::string& directory) {
  auto names = file_system->List(directory);
  if (absl::IsNotFound(names.status())) {
    return MakeError(ErrorReason::kDirectoryNotFound, directory + ": no such directory");
  }
  EVENTLOG_RETURN_IF_ERROR(names);
  EVENTLOG_RETURN_IF_ERROR(CheckIsLog(file_system, directory));
  EVENTLOG_ASSIGN_OR_RETURN(auto lock, file_system->LockDirectory(directory));
  // Remove the checkpoint first, so that a partly deleted log cannot be opened. Remove the catalog
  // last, so that an interrupted DestroyLog still recognizes the directory as a log when it is
  // retried.
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, CheckpointPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system, CheckpointPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, ReplicaDirectory(directory), 3));
  EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, SegmentsDirectory(directory), 1));
  EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, JournalDirectory(directory), 0));
  EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, ArenaDirectory(directory), 0));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, SocketPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, BackupMarkerPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, PendingCatalogPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system, CatalogPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, CatalogPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, LockPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(file_system->SyncDirectory(directory));
  lock.reset();  // Wine removes the lock file only now
  // This fails if the directory contains files that do not belong to the log.
  static_cast<void>(file_system->Remove(directory));
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
