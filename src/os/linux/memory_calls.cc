#include "os/posix/memory_calls.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "os/posix/descriptor.h"
#include "os/posix/retry_on_eintr.h"

namespace eventlog::inline v1::internal {

void WipeOnFork(void* pages, std::size_t bytes) { madvise(pages, bytes, MADV_WIPEONFORK); }

int NewMemoryDescriptor() {
  // MFD_NOEXEC_SEAL. Some systems require this flag (sysctl vm.memfd_noexec), but Linux before 6.3
  // rejects it, so retry without it.
  constexpr unsigned kNoExecSeal = 0x8;
  return MoveAboveSelect(NewDescriptor([] {
    const int fd = memfd_create("eventlog", MFD_CLOEXEC | MFD_ALLOW_SEALING | kNoExecSeal);
    if (fd >= 0 || errno != EINVAL) return fd;
    return memfd_create("eventlog", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  }));
}

int FixSize(int memory_fd, std::size_t bytes) {
  if (RetryOnEintr([&] { return ftruncate(memory_fd, static_cast<off_t>(bytes)); }) != 0) return -1;
  return fcntl(memory_fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW);
}

std::size_t SharedMemoryBytes(std::size_t requested) { return requested; }

bool HasFixedSize(int memory_fd) {
  const int seals = fcntl(memory_fd, F_GET_SEALS);
  return seals >= 0 && (seals & F_SEAL_SHRINK) != 0;
}

}  // namespace eventlog::inline v1::internal
