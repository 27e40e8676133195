#include "io/file_identity.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "io/descriptor.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

std::optional<FileIdentity> IdentityOf(const std::string& path) {
  // Use O_PATH, because closing any other kind of descriptor would release this process's POSIX
  // locks on the file.
  const OwnedDescriptor file(OpenDescriptor(AT_FDCWD, path, O_PATH));
  struct stat status = {};
  if (file.get() < 0 || fstat(file.get(), &status) != 0) return std::nullopt;
  return FileIdentity{.device = status.st_dev, .inode = status.st_ino};
}

}  // namespace eventlog::inline v1::internal
