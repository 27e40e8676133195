// The memory operations that each POSIX system implements differently.
#pragma once

#include <cstddef>

namespace eventlog::inline v1::internal {

// Asks the kernel to zero these pages in a forked child. It may ignore that.
void WipeOnFork(void* pages, std::size_t bytes);

// Creates empty shared memory without a name, as NewDescriptor does.
int NewMemoryDescriptor();
// Sets its size to SharedMemoryBytes(bytes) permanently. Returns 0, or -1 with errno set.
int FixSize(int memory_fd, std::size_t bytes);
std::size_t SharedMemoryBytes(std::size_t requested);
// Whether no process can shrink it.
bool HasFixedSize(int memory_fd);

}  // namespace eventlog::inline v1::internal
