// The linker's --wrap option routes all calls of the allocator through these functions, because
// wasi-libc has no mallinfo.
#include "test_broker/wasm/memory_use.h"

#include <malloc.h>

#include <algorithm>

namespace eventlog::inline v1::wasm {
namespace {

std::size_t allocated_bytes = 0;

void* CountAllocation(void* block) {
  allocated_bytes += malloc_usable_size(block);
  return block;
}

// Saturates, because libc allocates a few blocks under internal names that are not wrapped.
void CountRelease(std::size_t bytes) { allocated_bytes -= std::min(bytes, allocated_bytes); }

}  // namespace

void* RealMalloc(std::size_t size) __asm__("__real_malloc");
void* RealCalloc(std::size_t count, std::size_t size) __asm__("__real_calloc");
void* RealRealloc(void* block, std::size_t size) __asm__("__real_realloc");
void* RealAlignedAlloc(std::size_t alignment, std::size_t size) __asm__("__real_aligned_alloc");
int RealMemalign(void** block, std::size_t alignment,
                 std::size_t size) __asm__("__real_posix_memalign");
void RealFree(void* block) __asm__("__real_free");

void* Malloc(std::size_t size) __asm__("__wrap_malloc");
void* Calloc(std::size_t count, std::size_t size) __asm__("__wrap_calloc");
void* Realloc(void* block, std::size_t size) __asm__("__wrap_realloc");
void* AlignedAlloc(std::size_t alignment, std::size_t size) __asm__("__wrap_aligned_alloc");
int Memalign(void** block, std::size_t alignment,
             std::size_t size) __asm__("__wrap_posix_memalign");
void Free(void* block) __asm__("__wrap_free");

void* Malloc(std::size_t size) { return CountAllocation(RealMalloc(size)); }

void* Calloc(std::size_t count, std::size_t size) {
  return CountAllocation(RealCalloc(count, size));
}

void* Realloc(void* block, std::size_t size) {
  const std::size_t before = malloc_usable_size(block);
  void* const resized = RealRealloc(block, size);
  if (resized != nullptr) CountRelease(before);
  return CountAllocation(resized);
}

void* AlignedAlloc(std::size_t alignment, std::size_t size) {
  return CountAllocation(RealAlignedAlloc(alignment, size));
}

int Memalign(void** block, std::size_t alignment, std::size_t size) {
  const int error = RealMemalign(block, alignment, size);
  if (error == 0) CountAllocation(*block);
  return error;
}

void Free(void* block) {
  CountRelease(malloc_usable_size(block));
  RealFree(block);
}

std::size_t AllocatedBytes() { return allocated_bytes; }

}  // namespace eventlog::inline v1::wasm
