// Shows other processes that a thread is alive, in a word of shared memory that they can read
// without a system call. The word holds the thread's ID. If the thread is killed, the kernel clears
// the ID, because the word is registered as a robust futex (set_robust_list(2)). The kernel does so
// before it closes the process's files, and so before it releases their locks.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace eventlog::inline v1::internal {

// Create and destroy it on the same thread, which must have no other mark or robust pthread mutex.
// If the kernel has no robust futexes, the word stays 0.
class LivenessMark {
 public:
  // `list` holds the registration. It must be in shared memory too, because the private memory of a
  // killed process can be freed before its threads exit (process_mrelease(2), the OOM killer).
  LivenessMark(std::atomic<uint32_t>* word, std::array<uint64_t, 4>* list);
  ~LivenessMark();
  LivenessMark(const LivenessMark&) = delete;
  LivenessMark& operator=(const LivenessMark&) = delete;

 private:
  std::atomic<uint32_t>* const word_;
};

}  // namespace eventlog::inline v1::internal
