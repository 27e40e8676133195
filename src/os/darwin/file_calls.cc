#include "os/posix/file_calls.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cstdlib>
#include <string_view>

#include "io/posix_file_system.h"
#include "os/posix/posix_path_error.h"
#include "os/posix/retry_on_eintr.h"
#include "os/posix/timespec.h"

namespace eventlog::inline v1::internal {
namespace {

// fsync(2) leaves the data in the drive's cache, which may also reorder it. F_FULLFSYNC flushes
// that cache, and F_BARRIERFSYNC only prevents the reordering.
int SyncCommand() {
  static const int command = [] {
    const char* const mode = std::getenv("EVENTLOG_MACOS_SYNC");  // NOLINT(concurrency-mt-unsafe)
    return mode != nullptr && std::string_view(mode) == "barrier" ? F_BARRIERFSYNC : F_FULLFSYNC;
  }();
  return command;
}

bool IsUnknownCommand(int error_number) {
  return error_number == ENOTTY || IsUnsupported(error_number);
}

}  // namespace

// After an I/O error there is no fallback, because a successful fsync would hide that error.
int SyncFileData(int fd) {
  if (RetryOnEintr([fd] { return fcntl(fd, SyncCommand()); }) == 0) return 0;
  return IsUnknownCommand(errno) ? RetryOnEintr([fd] { return fsync(fd); }) : -1;
}

int SyncDirectoryEntries(int fd) { return SyncFileData(fd); }

int SyncFileSystem(int fd) {
  const int result = fsync_volume_np(fd, SYNC_VOLUME_FULLSYNC | SYNC_VOLUME_WAIT);
  if (result > 0) errno = result;
  return result == 0 ? 0 : -1;
}

// Apple does not document which processes receive a write-back error. See
// docs/reference/limits.md.
bool MayReadersSync() { return true; }

// Only space after the end of the file can be reserved. APFS needs new space for an overwrite too.
int ReserveSpace(int fd, int64_t offset, int64_t bytes, bool* /*may_share_blocks*/) {
  struct stat status;
  if (fstat(fd, &status) != 0) return -1;
  int64_t end = 0;
  if (offset < 0 || __builtin_add_overflow(offset, bytes, &end)) {
    errno = offset < 0 ? EINVAL : EFBIG;
    return -1;
  }
  if (end <= status.st_size) return 0;
  fstore_t request = {F_ALLOCATEALL, F_PEOFPOSMODE, 0, end - status.st_size, 0};
  if (RetryOnEintr([&] { return fcntl(fd, F_PREALLOCATE, &request); }) == 0) {
    return RetryOnEintr([&] { return ftruncate(fd, end); });
  }
  if (IsUnknownCommand(errno)) errno = EOPNOTSUPP;
  return -1;
}

void StartFileWriteback(int /*fd*/, int64_t /*dirty_from*/) {}  // macOS has no such call

// macOS has no read that fails instead of waiting for the device.
bool PrefetchFile(int /*fd*/, int64_t /*offset*/, int64_t /*bytes*/) { return false; }

int DropFileCache(int fd) {
  struct stat status;
  if (fstat(fd, &status) != 0) return -1;
  const auto bytes = static_cast<std::size_t>(status.st_size);
  if (bytes == 0) return 0;
  void* const pages = mmap(nullptr, bytes, PROT_READ, MAP_SHARED, fd, 0);
  if (pages == MAP_FAILED) return -1;
  const int result = msync(pages, bytes, MS_SYNC | MS_INVALIDATE);
  munmap(pages, bytes);
  return result;
}

absl::StatusOr<absl::Span<char>> MapFile(int /*fd*/, std::size_t /*bytes*/,
                                         const std::string& path) {
  return absl::UnimplementedError(path +
                                  ": cannot map the file safely, because APFS copies on write");
}

char* MapFileUnsafely(int /*fd*/, std::size_t /*bytes*/, File::Access /*access*/) {
  return nullptr;
}

int RemoveEntry(int directory_fd, const char* path) {
  if (unlinkat(directory_fd, path, 0) == 0) return 0;
  if (errno != EPERM) return -1;  // EPERM is also the error for a directory
  if (unlinkat(directory_fd, path, AT_REMOVEDIR) == 0) return 0;
  if (errno == ENOTDIR) errno = EPERM;
  return -1;
}

int ExchangeNames(const char* first, const char* second) {
  return renamex_np(first, second, RENAME_SWAP);
}

absl::Time ModificationTime(const struct stat& status) { return TimeOf(status.st_mtimespec); }

absl::StatusOr<std::string> NetworkFileSystemOf(int directory_fd, const std::string& path) {
  struct statfs file_system;
  if (fstatfs(directory_fd, &file_system) != 0) return PathError(errno, "statfs", path);
  return (file_system.f_flags & MNT_LOCAL) != 0 ? std::string()
                                                : std::string(file_system.f_fstypename);
}

int OpenPlaceholder() { return open("/", O_RDONLY | O_CLOEXEC); }

bool StandardStreamsAreOpen() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    struct stat status;
    if (fstat(fd, &status) != 0 || S_ISDIR(status.st_mode)) return false;
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
