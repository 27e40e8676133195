#include "engine/storage/locked_directory.h"

#include <string>

#include "base/error.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "io/posix_file_system.h"

namespace eventlog::inline v1::internal {
namespace {

// Checks that the directory contains a log. This is done before locking it, so that no lock file is
// created in an unrelated directory.
absl::Status CheckHasLog(FileSystem* files, const std::string& directory) {
  for (const std::string& path : {CheckpointPath(directory), CatalogPath(directory)}) {
    if (!absl::IsNotFound(files->OpenFile(path, FileSystem::Open::kReadOnly).status())) {
      return absl::OkStatus();
    }
  }
  if (files->List(SegmentsDirectory(directory)).ok()) return absl::OkStatus();
  return MakeError(ErrorReason::kDirectoryNotFound, directory + ": there is no log");
}

}  // namespace

absl::StatusOr<LockedDirectory> LockLogDirectory(const LogOptions& options, OpenMode mode) {
  FileSystem* const given = options.file_system;
  if (mode == OpenMode::kExisting) {
    const absl::Status exists = given->List(options.directory).status();
    if (absl::IsNotFound(exists)) {
      return MakeError(ErrorReason::kDirectoryNotFound, options.directory + ": no such directory");
    }
    EVENTLOG_RETURN_IF_ERROR(exists);
    EVENTLOG_RETURN_IF_ERROR(CheckHasLog(given, options.directory));
  } else {
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(given, options.directory));
  }
  LockedDirectory locked;
  if (given == FileSystem::Posix()) {
    EVENTLOG_ASSIGN_OR_RETURN(locked.files, PosixFilesOf(options.directory));
  }
  FileSystem* const files = locked.files != nullptr ? locked.files.get() : given;
  EVENTLOG_ASSIGN_OR_RETURN(locked.lock, files->LockDirectory(options.directory));
  return locked;
}

}  // namespace eventlog::inline v1::internal
