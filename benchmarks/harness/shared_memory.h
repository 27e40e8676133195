// Memory that a process shares with the children that it forks afterwards.
#pragma once

#include <sys/mman.h>

#include <new>

#include "harness/measure.h"

namespace eventlog::bench {

// Holds one value-initialized T, whose destructor is not run.
template <typename T>
class SharedMemory {
 public:
  SharedMemory() {
    void* const memory =
        mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    Check(memory != MAP_FAILED, "cannot map shared memory");
    value_ = new (memory) T();
  }
  ~SharedMemory() { munmap(value_, sizeof(T)); }
  SharedMemory(const SharedMemory&) = delete;
  SharedMemory& operator=(const SharedMemory&) = delete;

  T* operator->() const { return value_; }
  T& operator*() const { return *value_; }

 private:
  T* value_;
};

}  // namespace eventlog::bench
