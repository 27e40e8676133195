// A Log may be destroyed while its DLL is being unloaded. The unloading thread then holds the
// loader lock, which every thread needs to exit. So Join waits only until the thread has left our
// code.
#include "base/thread.h"

#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/no_cancellation.h"
#include "os/windows/win32.h"

namespace eventlog::inline v1::internal {
namespace {

struct WindowsThread {
  OwnedDescriptor thread;
  OwnedDescriptor has_returned;  // an event
};

struct ThreadStart {
  std::function<void()> run;
  HANDLE has_returned;
};

DWORD WINAPI ThreadMain(void* argument) {
  auto* const start = static_cast<ThreadStart*>(argument);
  const HANDLE has_returned = start->has_returned;
  start->run();
  delete start;
  // The system sets the event and then calls ExitThread, so the thread never returns to this DLL.
  const auto exit_thread = reinterpret_cast<PAPCFUNC>(reinterpret_cast<void (*)()>(ExitThread));
  EVENTLOG_ASSERT(QueueUserAPC(exit_thread, GetCurrentThread(), 0) != 0);
  SignalObjectAndWait(has_returned, GetCurrentThread(), INFINITE, /*bAlertable=*/TRUE);
  return 0;
}

}  // namespace

// Windows has no thread cancellation.
void NoCancellation::Disable() {}
void NoCancellation::Restore() {}

Thread::~Thread() { EVENTLOG_ASSERT(!joinable()); }

absl::Status Thread::Start(ThreadName name, std::function<void()> run) {
  // The application's callbacks run on these threads, so they get the stack that is usual on Linux.
  constexpr unsigned kStackBytes = 8 << 20;
  EVENTLOG_ASSERT(!joinable());
  const absl::Status failed =
      absl::ResourceExhaustedError("cannot start a thread: out of resources");
  OwnedDescriptor has_returned = Own(CreateEventW(nullptr, TRUE, FALSE, nullptr));
  if (has_returned.get() < 0) return failed;
  auto start = std::make_unique<ThreadStart>(ThreadStart{std::move(run), ToHandle(has_returned)});
  OwnedDescriptor thread = Own(CreateThread(nullptr, kStackBytes, ThreadMain, start.get(),
                                            STACK_SIZE_PARAM_IS_A_RESERVATION, nullptr));
  if (thread.get() < 0) return failed;
  static_cast<void>(start.release());  // now owned by the thread
  SetThreadDescription(ToHandle(thread),
                       std::wstring(name.text(), name.text() + std::strlen(name.text())).c_str());
  thread_ =
      reinterpret_cast<uintptr_t>(new WindowsThread{std::move(thread), std::move(has_returned)});
  return absl::OkStatus();
}

void Thread::Join() {
  EVENTLOG_ASSERT(joinable());
  const std::unique_ptr<WindowsThread> joined(
      reinterpret_cast<WindowsThread*>(*std::exchange(thread_, std::nullopt)));
  // ExitProcess terminates the thread without setting the event.
  const HANDLE either[] = {ToHandle(joined->has_returned), ToHandle(joined->thread)};
  EVENTLOG_ASSERT(WaitForMultipleObjects(2, either, FALSE, INFINITE) != WAIT_FAILED);
}

}  // namespace eventlog::inline v1::internal
