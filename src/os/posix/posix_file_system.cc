#include "io/posix_file_system.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <utility>
#include <vector>

#include "base/no_cancellation.h"
#include "io/directory_lock.h"
#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"
#include "os/posix/file_calls.h"
#include "os/posix/posix_file.h"
#include "os/posix/posix_path_error.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

class PosixFileSystem final : public FileSystem {
 public:
  PosixFileSystem() : root_(-1) {}
  PosixFileSystem(std::string root_path, OwnedDescriptor root)
      : root_path_(std::move(root_path)), root_(std::move(root)) {}

  void CloseRoot() { root_.Close(); }

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    // O_NONBLOCK prevents blocking if the path is a FIFO. It has no effect on a regular file.
    int flags = O_NOFOLLOW | O_NOCTTY | O_NONBLOCK;
    flags |= how == Open::kReadOnly ? O_RDONLY : O_RDWR;
    if (how == Open::kCreateNew) flags |= O_CREAT | O_EXCL;
    const Place at = Find(path);
    const int fd = OpenDescriptor(at.directory_fd, at.path, flags);
    if (fd < 0) return Error("open", path);
    auto file = std::make_unique<PosixFile>(fd, path, how != Open::kReadOnly);
    if (how == Open::kCreateNew) return file;
    struct stat status;
    if (fstat(fd, &status) != 0) return Error("stat", path);
    if (!S_ISREG(status.st_mode)) {
      return absl::FailedPreconditionError(fmt::format("{} is not a regular file", path));
    }
    return file;
  }

  absl::Status CreateDirectory(const std::string& path) override {
    const Place at = Find(path);
    return mkdirat(at.directory_fd, at.path, 0700) == 0 ? absl::OkStatus() : Error("mkdir", path);
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    const Place at = Find(directory);
    const int fd = OpenDescriptor(at.directory_fd, at.path, O_RDONLY | O_DIRECTORY);
    if (fd < 0) return Error("list", directory);
    const NoCancellation no_cancellation;
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(fdopendir(fd), closedir);
    if (stream == nullptr) {
      const int error = errno;
      CloseDescriptor(fd);
      return PathError(error, "list", directory);
    }
    std::vector<std::string> names;
    for (;;) {
      errno = 0;
      const dirent* entry = readdir(stream.get());  // NOLINT(concurrency-mt-unsafe): own stream
      if (entry == nullptr) break;
      const std::string_view name = entry->d_name;
      if (name != "." && name != "..") names.emplace_back(name);
    }
    if (errno != 0) return Error("list", directory);
    return names;
  }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    const Place old_place = Find(from);
    const Place new_place = Find(to);
    return renameat(old_place.directory_fd, old_place.path, new_place.directory_fd,
                    new_place.path) == 0
               ? absl::OkStatus()
               : Error("rename", from + " to " + to);
  }

  absl::Status Link(const std::string& from, const std::string& to) override {
    const Place old_place = Find(from);
    const Place new_place = Find(to);
    return linkat(old_place.directory_fd, old_place.path, new_place.directory_fd, new_place.path,
                  0) == 0
               ? absl::OkStatus()
               : Error("link", from + " to " + to);
  }

  absl::Status Remove(const std::string& path) override {
    const Place at = Find(path);
    return RemoveEntry(at.directory_fd, at.path) == 0 ? absl::OkStatus() : Error("remove", path);
  }

  absl::Status SyncDirectory(const std::string& path) override {
    const Place at = Find(path);
    const int fd = OpenDescriptor(at.directory_fd, at.path, O_RDONLY | O_DIRECTORY);
    if (fd < 0 && (errno == EMFILE || errno == ENFILE) && root_.get() >= 0) {
      // The directory cannot be opened because the process is out of descriptors, but a preceding
      // rename must still become durable. Sync the whole file system instead, which needs no new
      // descriptor.
      return SyncFileSystem(root_.get()) == 0 ? absl::OkStatus()
                                              : Error("sync the file system of", path);
    }
    if (fd < 0) return Error("open", path);
    const int result = SyncDirectoryEntries(fd);
    const absl::Status status =
        result == 0 ? absl::OkStatus() : AsFailure(Error("sync directory", path));
    CloseDescriptor(fd);
    return status;
  }

  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override {
    const Place at = Find(path);
    return LockPosixDirectory(at.directory_fd, at.path, path);
  }

  std::optional<int64_t> FreeBytes(const std::string& directory) override {
    const Place at = Find(directory);
    struct statvfs system;
    const int result = at.directory_fd == AT_FDCWD ? statvfs(at.path, &system)
                                                   : fstatvfs(at.directory_fd, &system);
    // A file system without a size limit reports no blocks.
    if (result != 0 || system.f_blocks == 0) return std::nullopt;
    return static_cast<int64_t>(system.f_bavail) * static_cast<int64_t>(system.f_frsize);
  }

 private:
  // Arguments for the *at system calls. `path` points into the argument of Find.
  struct Place {
    int directory_fd;
    const char* path;
  };
  Place Find(const std::string& path) const {
    const bool below = !root_path_.empty() && path.starts_with(root_path_) &&
                       (path.size() == root_path_.size() || path[root_path_.size()] == '/');
    if (!below) return {AT_FDCWD, path.c_str()};
    const char* rest = path.c_str() + root_path_.size();
    while (*rest == '/') ++rest;
    return {root_.get(), *rest == '\0' ? "." : rest};
  }

  absl::Status Error(std::string_view call, std::string_view path) const {
    const int error = errno;
    struct stat root;
    if (error == ENOENT && root_.get() >= 0 && fstat(root_.get(), &root) == 0 &&
        root.st_nlink == 0) {
      return absl::NotFoundError(fmt::format("{} {}: the log's directory was removed", call, path));
    }
    struct statvfs system;
    if (error == ENOSPC && root_.get() >= 0 && fstatvfs(root_.get(), &system) == 0 &&
        system.f_files > 0 && system.f_ffree == 0) {
      return MakeError(ErrorReason::kDiskFull,
                       fmt::format("{} {}: the file system has no free inode", call, path));
    }
    return PathError(error, call, path);
  }

  bool IsBuiltInFileSystem() const override { return true; }

  const std::string root_path_;  // empty: not bound to a directory
  OwnedDescriptor root_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> PosixFilesOf(const std::string& directory) {
  OwnedDescriptor root(OpenDescriptor(AT_FDCWD, directory, O_RDONLY | O_DIRECTORY));
  if (root.get() < 0) return PathError(errno, "open", directory);
  return std::make_unique<PosixFileSystem>(directory, std::move(root));
}

void ClosePosixDirectory(FileSystem* file_system) {
  if (IsPosix(file_system)) static_cast<PosixFileSystem*>(file_system)->CloseRoot();
}

absl::Status ExchangePosixNames(FileSystem* file_system, const std::string& first,
                                const std::string& second) {
  if (!IsPosix(file_system))
    return absl::UnimplementedError("cannot atomically exchange two paths on a custom file system");
  if (ExchangeNames(first.c_str(), second.c_str()) == 0) {
    return absl::OkStatus();
  }
  const int error = errno;
  absl::Status failed = PathError(error, "exchange", first + " and " + second);
  return IsUnsupported(error) ? absl::UnimplementedError(failed.message()) : failed;
}

}  // namespace internal

FileSystem* FileSystem::Posix() {
  static FileSystem* const file_system = new internal::PosixFileSystem;
  return file_system;
}

}  // namespace eventlog::inline v1
