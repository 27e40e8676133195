// The identity and the limits of this process. All functions are thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

namespace eventlog::inline v1::internal {

using UserId = uint32_t;
inline constexpr UserId kRootUser = 0;

int64_t CurrentProcess();
// Returns the effective user.
UserId CurrentUser();

// Returns the CPU that runs the calling thread, or -1 if the system does not tell.
int CurrentCpu();
// Returns the number of CPUs on which the calling thread may run.
int UsableCpus();

// Returns how many descriptors may be open (the soft RLIMIT_NOFILE).
std::size_t DescriptorLimit();
// Returns the largest allowed file size in bytes (RLIMIT_FSIZE), or the largest int64_t. A write
// beyond it raises SIGXFSZ, which by default kills the process, so check the limit first.
int64_t FileSizeLimit();

}  // namespace eventlog::inline v1::internal
