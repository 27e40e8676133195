#include "base/boot_id.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/no_cancellation.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

std::string BootId() {
  constexpr ssize_t kUuidCharacters = 36;
  const int fd = OpenDescriptor(AT_FDCWD, "/proc/sys/kernel/random/boot_id", O_RDONLY);
  if (fd < 0) return "";
  std::string id(kUuidCharacters, '\0');
  const NoCancellation no_cancellation;
  if (read(fd, id.data(), id.size()) != kUuidCharacters) id.clear();
  CloseDescriptor(fd);
  return id;
}

}  // namespace eventlog::inline v1::internal
