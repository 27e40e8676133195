// The kernel allocates the lowest free descriptor number. So if any of the numbers 0 to 2 is free,
// placeholder descriptors occupy them while the new descriptor is created. Reads and writes on a
// placeholder fail, as on a closed descriptor, so output that another thread prints
// concurrently is discarded. With placeholders, a file never has to be opened a second time to get
// a higher number, which would fail with O_EXCL.
//
// One race remains: the application may close a descriptor below 3 after we check for free numbers
// and before we open the file. The new descriptor then briefly has that number, until it is
// duplicated to a higher one. The duplication writes nothing, but output that the application
// prints in that window ends up in the file.
#include "os/posix/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <array>
#include <atomic>

#include "base/assert.h"
#include "base/mutex.h"
#include "base/no_cancellation.h"
#include "os/posix/file_calls.h"
#include "os/posix/retry_on_eintr.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int kFirstNumber = 3;

// Held while placeholder descriptors occupy any of the numbers 0 to 2. Otherwise a second thread
// could mistake a placeholder for an open standard stream. Its new file could then receive that
// number when the placeholder is closed.
Mutex placeholder_mutex;

void LockPlaceholders() ABSL_NO_THREAD_SAFETY_ANALYSIS { placeholder_mutex.Lock(); }
void UnlockPlaceholders() ABSL_NO_THREAD_SAFETY_ANALYSIS { placeholder_mutex.Unlock(); }

// Registers fork handlers. Without them, a child forked while another thread holds the mutex could
// never acquire it.
//
// The handlers are registered when the first descriptor is created, and therefore before the fork
// handlers of directory_lock.cc. As a result, fork(2) acquires the directory lock registry's mutex
// first and placeholder_mutex second, in the same order as LockPosixDirectory.
void HandleForks() {
  static const int registered =
      pthread_atfork(LockPlaceholders, UnlockPlaceholders, UnlockPlaceholders);
  EVENTLOG_ASSERT(registered == 0);
}

class Placeholders {
 public:
  Placeholders() {
    int fd = Open();
    for (; fd >= 0 && fd < kFirstNumber; fd = Open()) is_held_[static_cast<std::size_t>(fd)] = true;
    if (fd >= 0) CloseDescriptor(fd);
  }
  ~Placeholders() {
    const int error = errno;  // preserve the caller's errno
    for (int fd = 0; fd < kFirstNumber; ++fd) {
      if (is_held_[static_cast<std::size_t>(fd)]) CloseDescriptor(fd);
    }
    errno = error;
  }
  Placeholders(const Placeholders&) = delete;
  Placeholders& operator=(const Placeholders&) = delete;

 private:
  static int Open() { return RetryOnEintr(OpenPlaceholder); }

  std::array<bool, kFirstNumber> is_held_{};
};

int MoveUp(int fd) {
  if (fd < 0 || fd >= kFirstNumber) return fd;
  const int moved = fcntl(fd, F_DUPFD_CLOEXEC, kFirstNumber);
  const int error = errno;
  CloseDescriptor(fd);
  errno = error;
  return moved;
}

// The descriptors from OpenDescriptor that are below the limit of select.
constexpr int kSelectLimit = 1024;
std::array<std::atomic<bool>, kSelectLimit> is_low_file;
std::atomic<int> low_files;

}  // namespace

// The first files keep their numbers, because moving one grows the kernel's descriptor table, which
// can take milliseconds.
int MoveAboveSelect(int fd) {
  constexpr int kMaxLowFiles = 64;
  if (fd < 0 || fd >= kSelectLimit) return fd;
  if (!is_low_file[static_cast<std::size_t>(fd)].exchange(true)) ++low_files;
  if (low_files <= kMaxLowFiles) return fd;
  const int moved = fcntl(fd, F_DUPFD_CLOEXEC, kSelectLimit);
  if (moved < 0) return fd;  // the limit leaves no such number for the application either
  CloseDescriptor(fd);
  return moved;
}

int NewDescriptor(absl::FunctionRef<int()> make) {
  HandleForks();
  if (StandardStreamsAreOpen()) return MoveUp(RetryOnEintr(make));
  MutexLock lock(&placeholder_mutex);
  const Placeholders placeholders;
  return MoveUp(RetryOnEintr(make));
}

int OpenDescriptor(int directory_fd, const std::string& path, int flags) {
  return MoveAboveSelect(
      NewDescriptor([&] { return openat(directory_fd, path.c_str(), flags | O_CLOEXEC, 0600); }));
}

void CloseDescriptor(int fd) {
  const bool is_low = fd >= 0 && fd < kSelectLimit;
  if (is_low && is_low_file[static_cast<std::size_t>(fd)].exchange(false)) --low_files;
  const NoCancellation no_cancellation;
  close(fd);
}

}  // namespace eventlog::inline v1::internal
