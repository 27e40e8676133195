// Shows other processes that a thread is alive, in a word of shared memory that they can read
// without a system call. The word holds the thread's ID. If the thread is killed, the kernel clears
// the ID, because the word is registered as a robust futex (set_robust_list(2)). The kernel does so
// before it closes the process's files, and so before it releases their locks.
#pragma once

#include <atomic>
#include <cstdint>

namespace eventlog::inline v1::internal {

// Create and destroy it on the same thread, which must have no other mark or robust pthread mutex.
// If the kernel has no robust futexes, the word stays 0.
class LivenessMark {
 public:
  explicit LivenessMark(std::atomic<uint32_t>* word);
  ~LivenessMark();
  LivenessMark(const LivenessMark&) = delete;
  LivenessMark& operator=(const LivenessMark&) = delete;

 private:
  std::atomic<uint32_t>* const word_;
};

}  // namespace eventlog::inline v1::internal
