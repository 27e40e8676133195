#include "catalog/pending_catalog.h"

#include <algorithm>

#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "format/catalog_file.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {

std::string PendingCatalogPath(const std::string& log_directory) {
  return CatalogPath(log_directory) + ".pending";
}

absl::Status ResolvePendingCatalog(FileSystem* file_system, const std::string& log_directory) {
  const std::string path = PendingCatalogPath(log_directory);
  const auto bytes = ReadWholeFile(file_system, path, kMaxListBytes);
  if (absl::IsNotFound(bytes.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(bytes);
  const absl::StatusOr<CatalogFile> pending = DecodeCatalog(*bytes);
  if (!pending.ok()) return Annotate(pending.status(), path);
  // The process that has replaced the checkpoint may have been killed before its fsync.
  EVENTLOG_RETURN_IF_ERROR(file_system->SyncDirectory(log_directory));
  EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint checkpoint,
                            ReadCheckpoint(file_system, log_directory));
  const auto is_added = [&](const PartitionCheckpoint& entry) {
    return !pending->topics.empty() && entry.topic_id == pending->topics.back().id;
  };
  if (std::any_of(checkpoint.partitions.begin(), checkpoint.partitions.end(), is_added)) {
    return DurableRename(file_system, path, CatalogPath(log_directory));
  }
  EVENTLOG_RETURN_IF_ERROR(file_system->Remove(path));
  return file_system->SyncDirectory(log_directory);
}

}  // namespace eventlog::inline v1::internal
