#include "io/file_identity.h"

#include <fcntl.h>
#include <sys/stat.h>

namespace eventlog::inline v1::internal {

std::optional<FileIdentity> IdentityOf(const std::string& path) {
  // Do not open the file, because closing it would release this process's POSIX locks on it.
  struct stat status = {};
  if (fstatat(AT_FDCWD, path.c_str(), &status, 0) != 0) return std::nullopt;
  return FileIdentity{.device = static_cast<uint64_t>(status.st_dev), .inode = status.st_ino};
}

}  // namespace eventlog::inline v1::internal
