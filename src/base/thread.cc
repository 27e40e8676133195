#include "base/thread.h"

#include <memory>
#include <system_error>
#include <utility>

#include "base/assert.h"
#include "base/signal_block.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

void* Main(void* run) {
  const std::unique_ptr<std::function<void()>> owned(static_cast<std::function<void()>*>(run));
  (*owned)();
  return nullptr;
}

}  // namespace

Thread::~Thread() { EVENTLOG_ASSERT(!joinable()); }

absl::Status Thread::Start(std::function<void()> run) {
  EVENTLOG_ASSERT(!joinable());
  auto owned = std::make_unique<std::function<void()>>(std::move(run));
  const SignalBlock block;
  pthread_t thread;
  const int error = pthread_create(&thread, nullptr, &Main, owned.get());
  if (error != 0) {
    return absl::ResourceExhaustedError(
        fmt::format("cannot start a thread ({}): the thread limit of the user (ulimit -u), the "
                    "service (TasksMax=) or the container (pids.max) is reached",
                    std::generic_category().message(error)));
  }
  static_cast<void>(owned.release());  // now owned by the thread
  thread_ = thread;
  return absl::OkStatus();
}

void Thread::Join() {
  EVENTLOG_ASSERT(joinable());
  EVENTLOG_ASSERT(pthread_join(*std::exchange(thread_, std::nullopt), nullptr) == 0);
}

}  // namespace eventlog::inline v1::internal
