#include "base/mapped_pages.h"

#include <sys/mman.h>

namespace eventlog::inline v1::internal {

char* MapPages(std::size_t bytes) {
  void* const pages =
      mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (pages == MAP_FAILED) return nullptr;
#ifdef MADV_POPULATE_WRITE
  // Errors are ignored, because older kernels do not support these flags.
  madvise(pages, bytes, MADV_HUGEPAGE);
  madvise(pages, bytes, MADV_POPULATE_WRITE);
#endif
  return static_cast<char*>(pages);
}

void UnmapPages(char* pages, std::size_t bytes) { munmap(pages, bytes); }

}  // namespace eventlog::inline v1::internal
