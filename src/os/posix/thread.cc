#include "base/thread.h"

#include <pthread.h>

#include <bit>
#include <memory>
#include <system_error>
#include <utility>

#include "base/assert.h"
#include "base/no_cancellation.h"
#include "fmt/format.h"
#include "os/posix/signal_block.h"

namespace eventlog::inline v1::internal {
namespace {

struct ThreadStart {
  ThreadName name;
  std::function<void()> run;
};

void* Main(void* argument) {
  const std::unique_ptr<ThreadStart> start(static_cast<ThreadStart*>(argument));
#ifdef __APPLE__
  pthread_setname_np(start->name.text());
#else
  pthread_setname_np(pthread_self(), start->name.text());
#endif
  start->run();
  return nullptr;
}

// The application's callbacks run on these threads. The default stack has 128 KiB with musl and
// 512 KiB on macOS, so replace a small one with the size that is usual with glibc.
int CreateThread(pthread_t* thread, ThreadStart* start) {
  constexpr std::size_t kSmallStackBytes = 512 << 10;
  constexpr std::size_t kStackBytes = 8 << 20;
  pthread_attr_t attributes;
  if (const int error = pthread_attr_init(&attributes); error != 0) return error;
  std::size_t bytes = 0;
  pthread_attr_getstacksize(&attributes, &bytes);
  if (bytes <= kSmallStackBytes) pthread_attr_setstacksize(&attributes, kStackBytes);
  const int error = pthread_create(thread, &attributes, &Main, start);
  pthread_attr_destroy(&attributes);
  return error;
}

}  // namespace

void NoCancellation::Disable() { pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &previous_state_); }

void NoCancellation::Restore() { pthread_setcancelstate(previous_state_, &previous_state_); }

Thread::~Thread() { EVENTLOG_ASSERT(!joinable()); }

absl::Status Thread::Start(ThreadName name, std::function<void()> run) {
  EVENTLOG_ASSERT(!joinable());
  auto owned = std::make_unique<ThreadStart>(ThreadStart{name, std::move(run)});
  const SignalBlock block;
  pthread_t thread;
  const int error = CreateThread(&thread, owned.get());
  if (error != 0) {
    return absl::ResourceExhaustedError(
        fmt::format("cannot start a thread ({}): the thread limit of the user (ulimit -u), the "
                    "service (TasksMax=) or the container (pids.max) is reached",
                    std::generic_category().message(error)));
  }
  static_cast<void>(owned.release());  // now owned by the thread
  thread_ = std::bit_cast<uintptr_t>(thread);
  return absl::OkStatus();
}

void Thread::Join() {
  EVENTLOG_ASSERT(joinable());
  const auto thread = std::bit_cast<pthread_t>(*std::exchange(thread_, std::nullopt));
  const NoCancellation no_cancellation;
  EVENTLOG_ASSERT(pthread_join(thread, nullptr) == 0);
}

}  // namespace eventlog::inline v1::internal
