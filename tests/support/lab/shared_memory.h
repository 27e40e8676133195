// Memory that a process shares with its forked children. It survives when they are killed.
#pragma once

#include <sys/mman.h>

#include <new>

#include "base/assert.h"

namespace eventlog::test {

// Holds one T. All bytes are zero, except for those that its constructor sets. Parts that are never
// used take no memory.
template <typename T>
class SharedMemory {
 public:
  SharedMemory() {
    void* const at = mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    EVENTLOG_ASSERT(at != MAP_FAILED);
    it_ = new (at) T;
  }
  ~SharedMemory() { munmap(it_, sizeof(T)); }
  SharedMemory(const SharedMemory&) = delete;
  SharedMemory& operator=(const SharedMemory&) = delete;

  T* operator->() { return it_; }
  const T* operator->() const { return it_; }
  T& operator*() { return *it_; }
  const T& operator*() const { return *it_; }

 private:
  T* it_;
};

}  // namespace eventlog::test
