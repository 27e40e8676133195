#include "../system.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <tuple>

#include "../calls.h"

namespace eventlog::python {
namespace {

std::atomic<void (*)()> report_crash = nullptr;

void ReportAndDie(int number) {
  report_crash.load()();
  std::ignore = std::signal(number, SIG_DFL);
  std::ignore = std::raise(number);
}

}  // namespace

int DuplicateDescriptor(int fd) {
  const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 3);
  if (copy >= 0) return copy;
  PyErr_SetFromErrno(PyExc_OSError);
  throw nb::python_error();
}

void CloseDescriptor(int fd) { close(fd); }

void HandleCrashes(void (*report)()) {
  report_crash = report;
  for (const int number : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) {
    struct sigaction action = {};
    if (sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    std::ignore = std::signal(number, ReportAndDie);
  }
}

}  // namespace eventlog::python
