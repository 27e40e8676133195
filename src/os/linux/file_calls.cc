#include "os/posix/file_calls.h"

#include <fcntl.h>
#include <linux/falloc.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "io/posix_file_system.h"
#include "os/posix/posix_path_error.h"
#include "os/posix/retry_on_eintr.h"
#include "os/posix/timespec.h"

namespace eventlog::inline v1::internal {
namespace {

// Maximum size of one fallocate(2). Before Linux 6.11, tmpfs restarts the call when a signal
// interrupts it, so a profiler's timer could prevent a long call from ever finishing.
constexpr int64_t kAllocateStep = 1 << 20;

// Returns whether the file system supports reflinks. It tests this by cloning the file onto itself.
// That always fails, but the error is EOPNOTSUPP only if reflinks are not supported.
bool MayShareBlocks(int fd) {
  file_clone_range itself = {};
  itself.src_fd = fd;
  return ioctl(fd, FICLONERANGE, &itself) == 0 || errno != EOPNOTSUPP;
}

// Returns Unimplemented unless the file is safe to write through a memory mapping. Such a write
// must never need new disk space, because a full disk would then raise SIGBUS. That rules out
// copy-on-write file systems, and those with reflinks, where a copy of the file can share its
// blocks. overlayfs is excluded because it hides the underlying file system.
absl::Status CheckSafeToMap(int fd, const std::string& path) {
  struct statfs system;
  if (fstatfs(fd, &system) != 0) return PathError(errno, "statfs", path);
  for (const auto magic : {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, TMPFS_MAGIC}) {
    if (std::cmp_not_equal(system.f_type, magic)) continue;
    if (!MayShareBlocks(fd)) return absl::OkStatus();
    return absl::UnimplementedError(fmt::format(
        "{}: cannot map the file safely, because its file system lets files share blocks (reflink)",
        path));
  }
  return absl::UnimplementedError(
      fmt::format("{}: cannot map the file safely, because it is not on ext4, XFS or tmpfs, but on "
                  "a file system of type {:#x}",
                  path, static_cast<unsigned long>(system.f_type)));
}

// Whether the file is on one of the file systems on which mappings are tested.
bool IsKnownFileSystem(int fd) {
  constexpr uint32_t kKnown[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, TMPFS_MAGIC, BTRFS_SUPER_MAGIC,
                                 OVERLAYFS_SUPER_MAGIC};
  struct statfs system;
  return fstatfs(fd, &system) == 0 &&
         std::ranges::count(kKnown, static_cast<uint32_t>(system.f_type)) > 0;
}

// Whether large mappings cannot make the application's allocations fail.
bool HasAmpleAddressSpace() {
  rlimit limit;
  return sizeof(void*) == 8 && getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
}

// Returns a shared mapping that a forked child does not inherit, or null with errno set.
char* MapWithoutFork(int fd, std::size_t bytes, int protection) {
  void* const at = mmap(nullptr, bytes, protection, MAP_SHARED, fd, 0);
  if (at == MAP_FAILED) return nullptr;
  if (madvise(at, bytes, MADV_DONTFORK) == 0) return static_cast<char*>(at);
  const int error = errno;
  munmap(at, bytes);
  errno = error;
  return nullptr;
}

}  // namespace

int SyncFileData(int fd) {
  return RetryOnEintr([fd] { return fdatasync(fd); });
}

int SyncDirectoryEntries(int fd) {
  return RetryOnEintr([fd] { return fsync(fd); });
}

int SyncFileSystem(int fd) { return syncfs(fd); }

bool MayReadersSync() {
  static const bool may_sync = [] {
    utsname system = {};
    std::pair<int, int> version;
    const bool known = uname(&system) == 0 &&
                       sscanf(system.release, "%d.%d", &version.first, &version.second) == 2;
    return known && version >= std::pair(4, 13);
  }();
  return may_sync;
}

// If the file was copied with a reflink, it shares disk blocks with the copy, and overwriting them
// needs new space. FALLOC_FL_UNSHARE_RANGE allocates that space now.
int ReserveSpace(int fd, int64_t offset, int64_t bytes, bool* may_share_blocks) {
  while (bytes > 0) {
    const int64_t step = std::min(kAllocateStep, bytes);
    const int mode = *may_share_blocks ? FALLOC_FL_UNSHARE_RANGE : 0;
    if (RetryOnEintr([&] { return fallocate(fd, mode, offset, step); }) == 0) {
      offset += step;
      bytes -= step;
    } else if (errno == ENOSYS || errno == EPERM) {  // a sandbox does not allow the call
      errno = EOPNOTSUPP;
      return -1;
    } else if (errno != EOPNOTSUPP || !std::exchange(*may_share_blocks, false)) {
      return -1;
    }
  }
  return 0;
}

// Neither call waits, so both leave write errors for the next fdatasync to report. overlayfs
// ignores sync_file_range, but forwards the advice. That also evicts the clean pages in its range,
// so the range starts at the first dirty byte.
void StartFileWriteback(int fd, int64_t dirty_from) {
  struct statfs system;
  if (fstatfs(fd, &system) == 0 && std::cmp_equal(system.f_type, OVERLAYFS_SUPER_MAGIC)) {
    static_cast<void>(posix_fadvise(fd, dirty_from, 0, POSIX_FADV_DONTNEED));
  } else {
    RetryOnEintr([=] { return sync_file_range(fd, dirty_from, 0, SYNC_FILE_RANGE_WRITE); });
  }
}

bool PrefetchFile(int fd, int64_t offset, int64_t bytes) {
  char byte = 0;
  const iovec probe = {&byte, 1};
  const auto low = static_cast<uintptr_t>(offset);
  const auto high = static_cast<uintptr_t>(offset >> 32);
  // musl has no wrapper for this call before 1.2.5.
  const bool is_missing =
      syscall(SYS_preadv2, fd, &probe, 1, low, high, RWF_NOWAIT) < 0 && errno == EAGAIN;
  return is_missing && posix_fadvise(fd, offset, bytes, POSIX_FADV_WILLNEED) == 0;
}

int DropFileCache(int fd) {
  errno = posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  return errno == 0 ? 0 : -1;
}

absl::StatusOr<absl::Span<char>> MapFile(int fd, std::size_t bytes, const std::string& path) {
  EVENTLOG_RETURN_IF_ERROR(CheckSafeToMap(fd, path));
  char* const at = MapWithoutFork(fd, bytes, PROT_READ | PROT_WRITE);
  if (at != nullptr) return absl::MakeSpan(at, bytes);
  if (errno != ENODEV) return PathError(errno, "map", path);
  return absl::UnimplementedError(fmt::format("{}: the file system does not support mmap", path));
}

char* MapFileUnsafely(int fd, std::size_t bytes, File::Access access) {
  if (!IsKnownFileSystem(fd)) return nullptr;
  if (access == File::Access::kWrite) return MapWithoutFork(fd, bytes, PROT_READ | PROT_WRITE);
  char* const at = HasAmpleAddressSpace() ? MapWithoutFork(fd, bytes, PROT_READ) : nullptr;
  if (at != nullptr) madvise(at, bytes, MADV_RANDOM);  // a cold read then loads only its page
  return at;
}

int RemoveEntry(int directory_fd, const char* path) {
  if (unlinkat(directory_fd, path, 0) == 0) return 0;
  return errno == EISDIR ? unlinkat(directory_fd, path, AT_REMOVEDIR) : -1;
}

int ExchangeNames(const char* first, const char* second) {
#ifdef __GLIBC__
  return renameat2(AT_FDCWD, first, AT_FDCWD, second, RENAME_EXCHANGE);
#else  // musl 1.2.5 has no wrapper
  return static_cast<int>(
      syscall(SYS_renameat2, AT_FDCWD, first, AT_FDCWD, second, RENAME_EXCHANGE));
#endif
}

absl::Time ModificationTime(const struct stat& status) { return TimeOf(status.st_mtim); }

int OpenPlaceholder() { return open("/", O_PATH | O_CLOEXEC); }

// poll(2) also reports POLLNVAL for a descriptor that was opened with O_PATH.
bool StandardStreamsAreOpen() {
  pollfd streams[] = {{STDIN_FILENO, 0, 0}, {STDOUT_FILENO, 0, 0}, {STDERR_FILENO, 0, 0}};
  if (RetryOnEintr([&] { return poll(streams, std::size(streams), 0); }) < 0) return false;
  return std::none_of(std::begin(streams), std::end(streams),
                      [](const pollfd& stream) { return (stream.revents & POLLNVAL) != 0; });
}

}  // namespace eventlog::inline v1::internal
