// What the library gets from Linux, where there is one thread, no other process and no file. Only
// what a log in memory can reach is here: the linker names anything else that comes to be used.
#include <unistd.h>

#include <algorithm>
#include <string>

#include "base/assert.h"
#include "base/fork_guard.h"
#include "base/futex.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "eventlog/file_system.h"
#include "eventlog/log.h"
#include "eventlog/random.h"
#include "io/absolute_path.h"
#include "io/descriptor.h"
#include "io/posix_file_system.h"

namespace eventlog::inline v1 {
namespace {

absl::Status NoFiles() { return absl::UnimplementedError("there are no files in WebAssembly"); }

class HostRandom final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override {
    constexpr std::size_t kMostAtOnce = 256;
    while (!bytes.empty()) {
      const std::size_t some = std::min(bytes.size(), kMostAtOnce);
      EVENTLOG_ASSERT(getentropy(bytes.data(), some) == 0);
      bytes.remove_prefix(some);
    }
  }
};

}  // namespace

Random* Random::System() {
  static Random* const random = new HostRandom;
  return random;
}

FileSystem* FileSystem::Posix() { return nullptr; }

// NOLINTNEXTLINE(performance-unnecessary-value-param): on Linux they are kept
absl::StatusOr<Log> Log::OpenToShare(LogOptions /*options*/) { return NoFiles(); }

namespace internal {

// Nobody else could wake this thread.
void FutexWait(Futex* /*word*/, uint32_t /*value*/, absl::Duration timeout) {
  EVENTLOG_ASSERT(timeout != absl::InfiniteDuration());
}
void FutexWakeOne(Futex* /*word*/) {}
void FutexWakeAll(Futex* /*word*/) {}

ForkGuard::ForkGuard() : expected_(1) {
  static const unsigned word = 1;
  word_ = &word;
}

Thread::~Thread() { EVENTLOG_ASSERT(!joinable()); }
// NOLINTNEXTLINE(performance-unnecessary-value-param): on Linux it is kept
absl::Status Thread::Start(std::function<void()> /*run*/) {
  return absl::ResourceExhaustedError("there are no threads in WebAssembly");
}
void Thread::Join() {}

absl::Status Engine::OpenToRead() { return NoFiles(); }

std::string AbsolutePath(const std::string& path) { return path; }
std::string RealPath(const std::string& path) { return path; }
std::size_t DescriptorLimit() { return 1 << 20; }  // files in memory need none
bool IsPosix(FileSystem* /*file_system*/) { return false; }

absl::StatusOr<std::unique_ptr<FileSystem>> PosixFilesOf(const std::string& /*directory*/) {
  return NoFiles();
}

absl::Status ExchangePosixNames(FileSystem* /*file_system*/, const std::string& /*one*/,
                                const std::string& /*other*/) {
  return NoFiles();
}

}  // namespace internal
}  // namespace eventlog::inline v1
