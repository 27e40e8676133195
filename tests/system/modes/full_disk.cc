// Replaces the functions of the C library with which a log allocates, releases and measures space.
#include "system/modes/full_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

namespace eventlog::test::modes {
namespace {

DiskFacts* obeyed_disk = nullptr;
const std::string* obeying_directory = nullptr;

bool IsOnFullDisk(int fd) {
  if (obeyed_disk == nullptr || !obeyed_disk->is_full) return false;
  std::error_code error;
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  return std::filesystem::read_symlink(link, error).string().starts_with(*obeying_directory);
}

int64_t FileBytesOf(int fd) {
  struct stat status;
  return fstat(fd, &status) == 0 ? status.st_size : 0;
}

bool TakeFreeBytes(int64_t bytes) {
  for (int64_t free_bytes = obeyed_disk->free_bytes; bytes <= free_bytes;) {
    if (obeyed_disk->free_bytes.compare_exchange_weak(free_bytes, free_bytes - bytes)) return true;
  }
  return false;
}

}  // namespace

void ObeyDiskFacts(DiskFacts* disk, const std::string& log_directory) {
  obeying_directory = new std::string(std::filesystem::weakly_canonical(log_directory));
  obeyed_disk = disk;
}

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int fallocate(int fd, int mode, off_t offset, off_t bytes) {
  const int64_t growth = IsOnFullDisk(fd) ? offset + bytes - FileBytesOf(fd) : 0;
  if (growth > 0 && !TakeFreeBytes(growth)) {
    errno = ENOSPC;
    return -1;
  }
  const auto result = static_cast<int>(syscall(SYS_fallocate, fd, mode, offset, bytes));
  if (result != 0 && growth > 0) obeyed_disk->free_bytes += growth;
  return result;
}

extern "C" int ftruncate(int fd, off_t bytes) noexcept {
  const int64_t freed_bytes = IsOnFullDisk(fd) ? FileBytesOf(fd) - bytes : 0;
  const auto result = static_cast<int>(syscall(SYS_ftruncate, fd, bytes));
  if (result == 0 && freed_bytes > 0) obeyed_disk->free_bytes += freed_bytes;
  return result;
}

extern "C" int fstatvfs(int fd, struct statvfs* result) noexcept {
  struct statfs system;
  if (fstatfs(fd, &system) != 0) return -1;
  *result = {};
  result->f_frsize = static_cast<unsigned long>(system.f_frsize);
  result->f_blocks = system.f_blocks;
  result->f_bavail = IsOnFullDisk(fd)
                         ? static_cast<fsblkcnt_t>(obeyed_disk->free_bytes / system.f_frsize)
                         : system.f_bavail;
  return 0;
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

}  // namespace eventlog::test::modes
