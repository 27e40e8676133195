#include "io/shared_memory.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cstdint>
#include <string>

#include "base/error.h"
#include "base/process.h"
#include "os/posix/memory_calls.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::shared_ptr<SharedMemory>> SharedMemory::Create(
    std::size_t bytes, std::optional<OwnedDescriptor>* descriptor) {
  const auto size = static_cast<int64_t>(bytes);
  if (FileSizeLimit() < size) return ErrnoError(EFBIG, "create", "shared memory");
  const int fd = descriptor->emplace(NewMemoryDescriptor()).get();
  if (fd < 0 && (errno == ENOSYS || errno == EPERM)) {
    const absl::Status failed = ErrnoError(errno, "create", "shared memory");
    return absl::Status(failed.code(),
                        std::string(failed.message()) +
                            "; allow memfd_create in the sandbox or seccomp profile, "
                            "or open the log without the option 'shared'");
  }
  if (fd < 0 || FixSize(fd, bytes) != 0) {
    return ErrnoError(errno, "create", "shared memory");
  }
  return Map(**descriptor, bytes, bytes);
}

absl::StatusOr<std::shared_ptr<SharedMemory>> SharedMemory::Map(const OwnedDescriptor& descriptor,
                                                                std::size_t least_bytes,
                                                                std::size_t most_bytes) {
  struct stat status;
  if (!HasFixedSize(descriptor.get()) || fstat(descriptor.get(), &status) != 0) {
    return absl::InvalidArgumentError(
        "cannot map the shared memory of another process: it is not sealed against shrinking "
        "(F_SEAL_SHRINK)");
  }
  const auto bytes = static_cast<std::size_t>(status.st_size);
  if (bytes < least_bytes || bytes > SharedMemoryBytes(most_bytes)) {
    return absl::InvalidArgumentError(
        "the shared memory of another process has an unexpected size");
  }
  void* const at = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor.get(), 0);
  if (at == MAP_FAILED) return ErrnoError(errno, "map", "shared memory");
  return std::shared_ptr<SharedMemory>(new SharedMemory({static_cast<char*>(at), bytes}));
}

SharedMemory::~SharedMemory() { munmap(bytes_.data(), bytes_.size()); }

}  // namespace eventlog::inline v1::internal
