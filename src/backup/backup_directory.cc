#include "backup/backup_directory.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "backup/cut.h"
#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "io/absolute_path.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::string_view kOsMetadataFiles[] = {".DS_Store", "Thumbs.db", "desktop.ini"};

template <typename Names>
bool IsAmong(std::string_view name, const Names& names) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

// Whether a backup can contain the file `name` in the directory `parent`, which is relative to the
// backup's root.
bool BelongsToBackup(std::string_view parent, std::string_view name) {
  static constexpr std::string_view kTopNames[] = {"catalog", "checkpoint", "journal",
                                                   "lock",    "segments",   kBackupMarkerName};
  static constexpr std::string_view kSuffixes[] = {".log", ".index", ".timeindex", ".keyindex"};
  if (parent == "segments/") return ParsePartitionDirectoryName(name).has_value();
  if (name.ends_with(kTemporarySuffix)) name.remove_suffix(kTemporarySuffix.size());
  if (parent.empty()) return IsAmong(name, kTopNames);
  if (parent == "journal/") return name == "files" || ParseJournalName(name).has_value();
  const std::size_t dot = std::min(name.find('.'), name.size());
  return IsAmong(name.substr(dot), kSuffixes) &&
         ParseSegmentName(std::string(name.substr(0, dot)) + ".log").has_value();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ListWithoutOsMetadata(FileSystem* file_system,
                                                               const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto names, file_system->List(directory));
  std::erase_if(names, [](const std::string& name) { return IsAmong(name, kOsMetadataFiles); });
  return names;
}

absl::StatusOr<std::optional<std::string>> FindForeignFile(FileSystem* file_system,
                                                           const std::string& directory) {
  for (std::vector<std::string> parents = {""}; !parents.empty();) {
    const std::string parent = std::move(parents.back());
    parents.pop_back();
    std::string path = directory + "/" + parent;
    path.pop_back();
    EVENTLOG_ASSIGN_OR_RETURN(const auto names, ListWithoutOsMetadata(file_system, path));
    for (const std::string& name : names) {
      if (!BelongsToBackup(parent, name)) return parent + name;
      if (parent == "segments/" || name == "segments" || name == "journal") {
        parents.push_back(parent + name + "/");
      }
    }
  }
  return std::nullopt;
}

absl::Status RemoveBackupFiles(FileSystem* file_system, const std::string& directory,
                               LeftoverSegments segments) {
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, CheckpointPath(directory)));
  if (segments == LeftoverSegments::kRemove) {
    EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, SegmentsDirectory(directory), /*depth=*/1));
  }
  EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system, JournalDirectory(directory), /*depth=*/0));
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system, CheckpointPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system, CatalogPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system, BackupMarkerPath(directory)));
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, BackupMarkerPath(directory)));
  for (const std::string_view name : kOsMetadataFiles) {
    EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, fmt::format("{}/{}", directory, name)));
  }
  return RemoveIfExists(file_system, CatalogPath(directory));
}

void RemoveBackupDirectory(FileSystem* file_system, const std::string& directory,
                           std::unique_ptr<File> lock) {
  if (!RemoveBackupFiles(file_system, directory).ok()) return;
  RemoveIfExists(file_system, LockPath(directory)).IgnoreError();
  lock.reset();  // Wine removes the lock file only now
  RemoveIfExists(file_system, directory).IgnoreError();
}

absl::Status CheckIsLeftover(FileSystem* file_system, const std::string& directory,
                             const std::string& source) {
  const auto foreign = FindForeignFile(file_system, directory);
  if (absl::IsNotFound(foreign.status())) return absl::OkStatus();
  if (!foreign.ok() && !absl::IsFailedPrecondition(foreign.status())) return foreign.status();
  bool is_leftover =
      foreign.ok() && !foreign->has_value() && ResolveTarget(file_system, source) != directory;
  if (const auto copy = ReadCheckpoint(file_system, directory); is_leftover && copy.ok()) {
    const auto original = source.empty() ? copy : ReadLiveCheckpoint(file_system, source);
    is_leftover =
        IsBackupEpoch(copy->leader_epoch) && original.ok() && original->log_id == copy->log_id;
  }
  if (is_leftover) return absl::OkStatus();
  return absl::AlreadyExistsError(fmt::format(
      "{} is needed as a temporary directory, but contains other data; move it elsewhere",
      directory));
}

absl::StatusOr<std::unique_ptr<File>> PrepareStagingDirectory(FileSystem* file_system,
                                                              const std::string& directory,
                                                              const std::string& source,
                                                              LeftoverSegments segments) {
  EVENTLOG_RETURN_IF_ERROR(CheckIsLeftover(file_system, directory, source));
  EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system, directory));
  EVENTLOG_ASSIGN_OR_RETURN(auto lock, LockTarget(file_system, directory));
  EVENTLOG_RETURN_IF_ERROR(RemoveBackupFiles(file_system, directory, segments));
  return lock;
}

absl::StatusOr<std::unique_ptr<File>> LockTarget(FileSystem* file_system,
                                                 const std::string& directory) {
  auto lock = file_system->LockDirectory(directory);
  if (ReasonOf(lock.status()) != ErrorReason::kLocked) return lock;
  return absl::AlreadyExistsError(
      fmt::format("the target directory is in use: {}", std::string(lock.status().message())));
}

absl::Status RenameLockedDirectory(FileSystem* file_system, const std::string& from,
                                   const std::string& to, std::unique_ptr<File>* lock) {
  absl::Status renamed = file_system->Rename(from, to);
  if (!absl::IsPermissionDenied(renamed)) return renamed;
  lock->reset();
  return file_system->Rename(from, to);
}

std::string ResolveTarget(FileSystem* file_system, std::string directory) {
  while (directory.size() > 1 && (directory.ends_with('/') || directory.ends_with("/."))) {
    directory.pop_back();
  }
  if (!IsPosix(file_system)) return directory;
  directory = AbsolutePath(directory);
  if (IsRootDirectory(directory)) return directory;
  // Resolve the parent separately, because the directory itself may not exist yet.
  const std::size_t name = directory.rfind('/') + 1;
  const std::string parent = RealPath(ParentDirectory(directory));
  return RealPath((parent == "/" ? parent : parent + "/") + directory.substr(name));
}

absl::Status CheckTargetPath(FileSystem* file_system, const std::string& directory) {
  const auto is_missing = [file_system](const std::string& path) {
    return path != "." && absl::IsNotFound(file_system->List(path).status());
  };
  const std::string parent = ParentDirectory(directory);
  for (const std::string& path : {directory, parent}) {
    if (!IsPosix(file_system) || !IsDanglingLink(path)) continue;
    return MakeError(ErrorReason::kDirectoryNotFound,
                     path + " is a symbolic link to a missing directory; mount or create it");
  }
  if (is_missing(parent) && is_missing(ParentDirectory(parent))) {
    return MakeError(
        ErrorReason::kDirectoryNotFound,
        parent + ": no such directory; check the target path, and that its disk is mounted");
  }
  for (std::string below = directory, above = parent; above != below && !IsRootDirectory(below);) {
    if (ReadCheckpoint(file_system, above).ok()) {
      return absl::AlreadyExistsError(fmt::format(
          "cannot use {} as the target: it is inside the log directory {}", directory, above));
    }
    below = std::exchange(above, ParentDirectory(above));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
