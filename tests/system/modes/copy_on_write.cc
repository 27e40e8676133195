#include "system/modes/copy_on_write.h"

#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace eventlog::test::modes {
namespace {

bool pretends_copy_on_write = false;

}  // namespace

void PretendCopyOnWrite() { pretends_copy_on_write = true; }

// Replaces the function of the C library.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int fstatfs(int fd, struct statfs* system) noexcept {
  const auto result = static_cast<int>(syscall(SYS_fstatfs, fd, system));
  if (result == 0 && pretends_copy_on_write) system->f_type = BTRFS_SUPER_MAGIC;
  return result;
}

}  // namespace eventlog::test::modes
