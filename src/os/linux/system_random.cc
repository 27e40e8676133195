// Implements Random::System() with getrandom(2), or with /dev/urandom.
#include <errno.h>
#include <fcntl.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/no_cancellation.h"
#include "eventlog/random.h"
#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1 {
namespace {

// For old kernels, and for sandboxes that forbid the system call.
ssize_t ReadRandomDevice(absl::Span<char> bytes) {
  const internal::OwnedDescriptor device(
      internal::OpenDescriptor(AT_FDCWD, "/dev/urandom", O_RDONLY));
  return device.get() < 0 ? -1 : read(device.get(), bytes.data(), bytes.size());
}

class SystemRandom final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override {
    const internal::NoCancellation no_cancellation;
    while (!bytes.empty()) {
      ssize_t got = getrandom(bytes.data(), bytes.size(), 0);
      if (got < 0 && errno != EINTR) got = ReadRandomDevice(bytes);
      EVENTLOG_ASSERT(got > 0 || errno == EINTR);
      if (got > 0) bytes.remove_prefix(static_cast<std::size_t>(got));
    }
  }
};

}  // namespace

Random* Random::System() {
  static Random* const random = new SystemRandom;
  return random;
}

}  // namespace eventlog::inline v1
