#include "os/posix/memory_calls.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fmt/format.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

void WipeOnFork(void* /*pages*/, std::size_t /*bytes*/) {}

int NewMemoryDescriptor() {
  // A name may have at most 31 characters.
  const std::string name = fmt::format("/eventlog-{:x}{:x}", arc4random(), arc4random());
  return NewDescriptor([&name] {
    const int fd = shm_open(name.c_str(), O_RDWR | O_CREAT | O_EXCL, 0600);
    if (fd >= 0) shm_unlink(name.c_str());
    return fd;
  });
}

// The kernel rejects a second ftruncate(2) of shared memory.
int FixSize(int memory_fd, std::size_t bytes) {
  return ftruncate(memory_fd, static_cast<off_t>(SharedMemoryBytes(bytes)));
}

// The kernel rounds up to whole pages. Always use those of Apple silicon, so that a process under
// Rosetta, whose pages are smaller, expects the same size.
std::size_t SharedMemoryBytes(std::size_t requested) {
  constexpr std::size_t kPageBytes = 16 << 10;
  return (requested + kPageBytes - 1) / kPageBytes * kPageBytes;
}

// Unlike a file, shared memory has no position.
bool HasFixedSize(int memory_fd) { return lseek(memory_fd, 0, SEEK_CUR) < 0; }

}  // namespace eventlog::inline v1::internal
