#include "../system.h"

#include <winsock2.h>

#include <atomic>
#include <csignal>

#include "../calls.h"
#include "../python_function.h"

namespace eventlog::python {
namespace {

PythonFunction duplicate_socket("socket", "dup");

std::atomic<void (*)()> report_crash = nullptr;
std::atomic<LPTOP_LEVEL_EXCEPTION_FILTER> previous_filter = nullptr;

void ReportAbort(int number) {
  report_crash.load()();
  std::signal(number, SIG_DFL);
  std::raise(number);
}

LONG WINAPI ReportException(EXCEPTION_POINTERS* exception) {
  report_crash.load()();
  const auto previous = previous_filter.load();
  return previous != nullptr ? previous(exception) : EXCEPTION_CONTINUE_SEARCH;
}

}  // namespace

int DuplicateDescriptor(int fd) { return nb::cast<int>(duplicate_socket(fd)); }

void CloseDescriptor(int fd) { closesocket(static_cast<SOCKET>(fd)); }

// A handler for SIGSEGV would apply only to the calling thread.
void HandleCrashes(void (*report)()) {
  if (report_crash.exchange(report) == nullptr) {
    previous_filter = SetUnhandledExceptionFilter(ReportException);
  }
  const auto before = std::signal(SIGABRT, ReportAbort);
  if (before != SIG_DFL && before != SIG_ERR) std::signal(SIGABRT, before);
}

// Windows cannot fork, so a worker has no child processes.
void DieWithParent() {}

}  // namespace eventlog::python
