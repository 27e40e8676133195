#include "io/directory_handle.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "os/posix/descriptor.h"
#include "os/posix/file_calls.h"
#include "os/posix/posix_path_error.h"

namespace eventlog::inline v1::internal {
namespace {

const char* EntryName(const std::string& path) { return path.c_str() + path.rfind('/') + 1; }

}  // namespace

absl::StatusOr<DirectoryHandle> DirectoryHandle::Open(const std::string& directory) {
  OwnedDescriptor fd(OpenDescriptor(AT_FDCWD, directory, O_RDONLY | O_DIRECTORY));
  if (fd.get() < 0) return PathError(errno, "open", directory);
  return DirectoryHandle(std::move(fd), directory);
}

bool DirectoryHandle::HasMoved() const {
  struct stat opened = {};
  struct stat named = {};
  if (fstatat(AT_FDCWD, directory_.c_str(), &named, 0) != 0) {
    return errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
  }
  return fstat(fd(), &opened) == 0 &&
         (named.st_dev != opened.st_dev || named.st_ino != opened.st_ino);
}

absl::StatusOr<DirectoryHandle::Entry> DirectoryHandle::Find(const std::string& path) const {
  struct stat status = {};
  if (fstatat(fd(), EntryName(path), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    return ErrnoError(errno, "stat", path);
  }
  return Entry{{static_cast<uint64_t>(status.st_dev), status.st_ino}, status.st_uid};
}

void DirectoryHandle::Remove(const std::string& path) const { RemoveEntry(fd(), EntryName(path)); }

// Other errors do not concern the directory. For example, an old seccomp filter rejects the
// system call itself with EPERM.
absl::Status DirectoryHandle::CheckWritable() const {
  if (faccessat(fd(), ".", W_OK, AT_EACCESS) == 0 || (errno != EACCES && errno != EROFS)) {
    return absl::OkStatus();
  }
  return ErrnoError(errno, "write to", directory_);
}

}  // namespace eventlog::inline v1::internal
