#include "io/durable_file.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kCopyBytes = 1 << 20;  // per read and write

// Makes a rename to `path` durable by fsyncing its directory. Until then, a power loss may leave
// either the old or the new file at `path`.
absl::Status SyncName(FileSystem* file_system, const std::string& path) {
  return AsFailure(file_system->SyncDirectory(ParentDirectory(path)));
}

std::string SparePath(const std::string& path) { return path + ".tmp"; }
std::string ReplacedPath(const std::string& path) { return path + ".old.tmp"; }

}  // namespace

absl::Status ReplaceFile(FileSystem* file_system, const std::string& path, std::string_view bytes) {
  return ReplaceFile(file_system, path, [bytes](File* file) {
    return file->WriteAt(0, absl::MakeConstSpan(&bytes, 1));
  });
}

absl::Status ReplaceFile(FileSystem* file_system, const std::string& path,
                         absl::FunctionRef<absl::Status(File*)> write) {
  const std::string temporary = path + ".tmp";
  // Remove a temporary file that a killed process may have left behind.
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, temporary));
  absl::Status status = WriteNewFile(file_system, temporary, write);
  if (status.ok()) status = file_system->Rename(temporary, path);
  if (!status.ok()) {
    // Report the original error, even if the temporary file cannot be removed.
    static_cast<void>(file_system->Remove(temporary));
    return status;
  }
  return SyncName(file_system, path);
}

ReplacedFile::ReplacedFile(FileSystem* file_system, std::string path)
    : file_system_(file_system),
      path_(std::move(path)),
      spare_(SparePath(path_)),
      replaced_(ReplacedPath(path_)) {}

absl::Status ReplacedFile::Replace(std::string_view bytes) {
  bytes_ = std::ssize(bytes);
  EVENTLOG_RETURN_IF_ERROR(WriteSpare(bytes));
  const bool linked = file_system_->Link(path_, replaced_).ok();
  has_spare_ = false;
  EVENTLOG_RETURN_IF_ERROR(DurableRename(file_system_, spare_, path_));
  KeepSpare(linked, bytes_);
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<File>> ReplacedFile::OpenSpare() {
  if (has_spare_) {
    auto file = file_system_->OpenFile(spare_, FileSystem::Open::kExisting);
    if (!absl::IsNotFound(file.status())) return file;
  }
  EVENTLOG_RETURN_IF_ERROR(RemoveSpares(file_system_, path_));
  auto file = file_system_->OpenFile(spare_, FileSystem::Open::kCreateNew);
  has_spare_ = file.ok();
  return file;
}

absl::Status ReplacedFile::WriteSpare(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, OpenSpare());
  absl::Status written = file->WriteAt(0, absl::MakeConstSpan(&bytes, 1));
  if (IsDiskFull(written)) return written;
  if (written.ok()) written = file->Truncate(static_cast<int64_t>(bytes.size()));
  if (written.ok()) written = file->SyncData();
  has_spare_ = written.ok();  // after a failed fsync, the file's state is unknown
  return written;
}

// Makes the previous version of the file the new spare. Overwriting it is safe, because the rename
// that replaced it is already durable. `linked` is false if there was no previous version, or if it
// could not be kept with a hard link. In that case a new spare is created, if there is space.
void ReplacedFile::KeepSpare(bool linked, int64_t bytes) {
  has_spare_ = linked && file_system_->Rename(replaced_, spare_).ok();
  const auto file = OpenSpare();
  if (file.ok()) static_cast<void>((*file)->Allocate(0, bytes));
}

absl::Status RemoveSpares(FileSystem* file_system, const std::string& path) {
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, SparePath(path)));
  return RemoveIfExists(file_system, ReplacedPath(path));
}

absl::Status DurableRename(FileSystem* file_system, const std::string& from,
                           const std::string& to) {
  EVENTLOG_RETURN_IF_ERROR(file_system->Rename(from, to));
  return SyncName(file_system, to);
}

absl::Status WriteNewFile(FileSystem* file_system, const std::string& path,
                          absl::FunctionRef<absl::Status(File*)> write) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system->OpenFile(path, FileSystem::Open::kCreateNew));
  EVENTLOG_RETURN_IF_ERROR(write(file.get()));
  return file->SyncData();
}

absl::Status CopyBytes(File* source, const std::string& from, File* target, int64_t bytes,
                       absl::FunctionRef<absl::Status()> check) {
  std::string buffer;
  for (int64_t at = 0; at < bytes; at += std::ssize(buffer)) {
    buffer.resize(static_cast<std::size_t>(std::min(kCopyBytes, bytes - at)));
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t got, source->ReadAt(at, absl::MakeSpan(buffer)));
    if (got < buffer.size()) {
      return MakeError(
          ErrorReason::kDurableDataMissing,
          fmt::format("{}: the file is shorter than the expected {} bytes", from, bytes));
    }
    const std::string_view piece = buffer;
    EVENTLOG_RETURN_IF_ERROR(target->WriteAt(at, {&piece, 1}));
    EVENTLOG_RETURN_IF_ERROR(check());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReadWholeFile(FileSystem* file_system, const std::string& path,
                                          int64_t max_bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system->OpenFile(path, FileSystem::Open::kReadOnly));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t file_bytes, file->Size());
  if (file_bytes > max_bytes) {
    return MakeError(
        ErrorReason::kCorruptData,
        fmt::format("{} has {} bytes, which exceeds the limit of {}", path, file_bytes, max_bytes));
  }
  std::string bytes(static_cast<std::size_t>(file_bytes), '\0');
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t got,
                            file->ReadAt(0, absl::MakeSpan(bytes.data(), bytes.size())));
  bytes.resize(got);
  return bytes;
}

absl::StatusOr<std::string> ReadReplacedFile(FileSystem* file_system, const std::string& path,
                                             int64_t max_bytes) {
  auto bytes = ReadWholeFile(file_system, path, max_bytes);
  for (int i = 1; i < kMaxReadAttempts; ++i) {
    auto again = ReadWholeFile(file_system, path, max_bytes);
    if (again == bytes) break;
    bytes = std::move(again);
  }
  return bytes;
}

absl::Status CreateDirectories(FileSystem* file_system, const std::string& path) {
  const std::string parent = ParentDirectory(path);
  absl::Status status = file_system->CreateDirectory(path);
  if (absl::IsNotFound(status) && parent != path) {
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system, parent));
    status = file_system->CreateDirectory(path);
  }
  if (absl::IsAlreadyExists(status)) {
    // Fsync the parent anyway: the process that created the directory may have been killed before
    // its fsync. Ignore PermissionDenied, because if we cannot open the parent, then eventlog did
    // not create this directory.
    status = file_system->SyncDirectory(parent);
    return absl::IsPermissionDenied(status) ? absl::OkStatus() : status;
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  return file_system->SyncDirectory(parent);
}

absl::Status RemoveIfExists(FileSystem* file_system, const std::string& path) {
  absl::Status status = file_system->Remove(path);
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

absl::Status RemoveTree(FileSystem* file_system, const std::string& directory, int depth) {
  auto names = file_system->List(directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(names);
  for (const std::string& name : *names) {
    const std::string path = directory + "/" + name;
    const bool is_directory = depth > 0 && file_system->List(path).ok();
    EVENTLOG_RETURN_IF_ERROR(is_directory ? RemoveTree(file_system, path, depth - 1)
                                          : file_system->Remove(path));
  }
  return file_system->Remove(directory);
}

std::string ParentDirectory(const std::string& path) {
  const std::size_t last = path.find_last_not_of('/');
  if (last == std::string::npos) return path.empty() ? "." : "/";
  const std::size_t slash = path.find_last_of('/', last);
  if (slash == std::string::npos) return ".";
  const std::size_t end = path.find_last_not_of('/', slash);
  return end == std::string::npos ? "/" : path.substr(0, end + 1);
}

}  // namespace eventlog::inline v1::internal
