#include "io/directory_handle.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "io/descriptor.h"
#include "io/posix_path_error.h"

namespace eventlog::inline v1::internal {
namespace {

const char* EntryName(const std::string& path) { return path.c_str() + path.rfind('/') + 1; }

// Returns 0 or an error number. Uses O_PATH for the same reason as IdentityOf.
int StatusAt(int directory_fd, const char* path, int flags, struct stat* status) {
  const OwnedDescriptor file(OpenDescriptor(directory_fd, path, O_PATH | flags));
  return file.get() < 0 || fstat(file.get(), status) != 0 ? errno : 0;
}

}  // namespace

absl::StatusOr<DirectoryHandle> DirectoryHandle::Open(const std::string& directory) {
  OwnedDescriptor fd(OpenDescriptor(AT_FDCWD, directory, O_RDONLY | O_DIRECTORY));
  if (fd.get() < 0) return PathError(errno, "open", directory);
  return DirectoryHandle(std::move(fd), directory);
}

bool DirectoryHandle::HasMoved() const {
  struct stat opened = {};
  struct stat named = {};
  if (const int error = StatusAt(AT_FDCWD, directory_.c_str(), 0, &named); error != 0) {
    return error == ENOENT || error == ENOTDIR || error == ELOOP;
  }
  return fstat(fd(), &opened) == 0 &&
         (named.st_dev != opened.st_dev || named.st_ino != opened.st_ino);
}

absl::StatusOr<DirectoryHandle::Entry> DirectoryHandle::Find(const std::string& path) const {
  struct stat status = {};
  if (const int error = StatusAt(fd(), EntryName(path), O_NOFOLLOW, &status); error != 0) {
    return ErrnoError(error, "stat", path);
  }
  return Entry{{status.st_dev, status.st_ino}, status.st_uid};
}

void DirectoryHandle::Remove(const std::string& path) const {
  if (unlinkat(fd(), EntryName(path), 0) == 0 || errno != EISDIR) return;
  unlinkat(fd(), EntryName(path), AT_REMOVEDIR);
}

// Other errors do not concern the directory. For example, an old seccomp filter rejects the
// system call itself with EPERM.
absl::Status DirectoryHandle::CheckWritable() const {
  if (faccessat(fd(), ".", W_OK, AT_EACCESS) == 0 || (errno != EACCES && errno != EROFS)) {
    return absl::OkStatus();
  }
  return ErrnoError(errno, "write to", directory_);
}

}  // namespace eventlog::inline v1::internal
