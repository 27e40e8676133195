// Stubs for the Linux-specific parts of the library, for WebAssembly, which has no threads,
// processes or files. Only the functions that a memory log needs are defined, so any new dependency
// on Linux causes a link error.
#include <unistd.h>

#include <algorithm>
#include <string>

#include "base/assert.h"
#include "base/fork_guard.h"
#include "base/futex.h"
#include "base/mapped_pages.h"
#include "base/no_cancellation.h"
#include "base/process.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "eventlog/file_system.h"
#include "eventlog/log.h"
#include "eventlog/random.h"
#include "io/absolute_path.h"
#include "io/directory_lock.h"
#include "io/free_descriptors.h"
#include "io/owned_descriptor.h"
#include "io/posix_file_system.h"

namespace eventlog::inline v1 {
namespace {

absl::Status NoFiles() {
  return absl::UnimplementedError("files are not supported in WebAssembly");
}

class HostRandom final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override {
    constexpr std::size_t kMaxBytesPerCall = 256;
    while (!bytes.empty()) {
      const std::size_t some = std::min(bytes.size(), kMaxBytesPerCall);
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

// NOLINTNEXTLINE(performance-unnecessary-value-param): the Linux version stores them
absl::StatusOr<Log> Log::OpenToShare(LogOptions /*options*/) { return NoFiles(); }

namespace internal {

// Returns immediately, because no other thread exists that could wake this one. An infinite wait
// would be a deadlock.
void FutexWait(Futex* /*word*/, uint32_t /*value*/, absl::Duration timeout) {
  EVENTLOG_ASSERT(timeout != absl::InfiniteDuration());
}
void FutexWakeOne(Futex* /*word*/) {}
void FutexWakeAll(Futex* /*word*/) {}

ForkGuard::ForkGuard() : expected_(1) {
  static const unsigned word = 1;
  word_ = &word;
}

void NoCancellation::Disable() {}
void NoCancellation::Restore() {}

Thread::~Thread() { EVENTLOG_ASSERT(!joinable()); }
// NOLINTNEXTLINE(performance-unnecessary-value-param): the Linux version stores it
absl::Status Thread::Start(ThreadName /*name*/, std::function<void()> /*run*/) {
  return absl::ResourceExhaustedError("threads are not supported in WebAssembly");
}
void Thread::Join() {}

OwnedDescriptor::~OwnedDescriptor() { EVENTLOG_ASSERT(fd_ < 0); }

absl::Status Engine::OpenToRead() { return NoFiles(); }

std::string AbsolutePath(const std::string& path) { return path; }
std::string RealPath(const std::string& path) { return path; }
char* MapPages(std::size_t /*bytes*/) { return nullptr; }
void UnmapPages(char* /*pages*/, std::size_t /*bytes*/) {}
int64_t CurrentProcess() { return 1; }
std::size_t DescriptorLimit() { return 1 << 20; }  // memory files use no descriptors
int64_t FileSizeLimit() { return INT64_MAX; }
bool HasFreeDescriptors(int /*count*/) { return true; }
void ClosePosixDirectory(FileSystem* /*file_system*/) {}

absl::StatusOr<std::unique_ptr<FileSystem>> PosixFilesOf(const std::string& /*directory*/) {
  return NoFiles();
}

absl::StatusOr<std::optional<std::string>> FindPosixLockHolder(const std::string& /*path*/) {
  return NoFiles();
}

absl::Status ExchangePosixNames(FileSystem* /*file_system*/, const std::string& /*one*/,
                                const std::string& /*other*/) {
  return NoFiles();
}

}  // namespace internal
}  // namespace eventlog::inline v1
