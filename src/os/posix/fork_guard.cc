// Invariant: the word in the wipe-on-fork page identifies the current process. A fork resets it to
// zero in the child. When the child creates its first ForkGuard, the word is set to a value that no
// ancestor process has used. So a guard that was created in any ancestor never matches the word in
// a descendant, even after several forks.
#include "base/fork_guard.h"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>

#include "base/assert.h"
#include "os/posix/memory_calls.h"

namespace eventlog::inline v1::internal {
namespace {

unsigned* MapWord();

unsigned* Word() {
  static unsigned* const word = MapWord();
  return word;
}

unsigned* MapWord() {
  const auto page_bytes = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  void* page =
      mmap(nullptr, page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  EVENTLOG_ASSERT(page != MAP_FAILED);
  static unsigned* const word = static_cast<unsigned*>(page);
  // macOS and kernel emulators cannot wipe pages, and qemu reports success without implementing it.
  // The atfork handler covers fork(3) in that case, but not a raw clone(2).
  WipeOnFork(page, page_bytes);
  EVENTLOG_ASSERT(
      pthread_atfork(nullptr, nullptr, [] { __atomic_store_n(word, 0u, __ATOMIC_RELAXED); }) == 0);
  return word;
}

// The last value used to identify a process. Unlike the wipe-on-fork word, it is inherited, so a
// child never reuses a value of its ancestors.
std::atomic<unsigned> last_generation{0};

}  // namespace

ForkGuard::ForkGuard() : word_(Word()) {
  unsigned found = 0;
  const unsigned fresh = last_generation.fetch_add(1, std::memory_order_relaxed) + 1;
  const bool first = __atomic_compare_exchange_n(Word(), &found, fresh, /*weak=*/false,
                                                 __ATOMIC_RELAXED, __ATOMIC_RELAXED);
  expected_ = first ? fresh : found;
}

}  // namespace eventlog::inline v1::internal
