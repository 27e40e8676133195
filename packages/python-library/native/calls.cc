#include "calls.h"

#include <chrono>
#include <exception>
#include <thread>

#include "eventlog/errors.h"
#include "python_function.h"

namespace eventlog::python {
namespace {

PythonFunction exception_from_library("eventlog._base.errors", "from_library");
PythonFunction waiter_gives_up("eventlog._base.waiting", "gives_up");

}  // namespace

nb::str ToText(std::string_view bytes) {
  PyObject* const text =
      PyUnicode_DecodeUTF8(bytes.data(), static_cast<Py_ssize_t>(bytes.size()), "surrogateescape");
  if (text == nullptr) throw nb::python_error();
  return nb::steal<nb::str>(text);
}

nb::object ToException(const absl::Status& error) {
  const ErrorReason reason = ReasonOf(error);
  const std::string name = reason == ErrorReason::kNone ? absl::StatusCodeToString(error.code())
                                                        : std::string(ErrorReasonName(reason));
  return exception_from_library(name, ToText({error.message().data(), error.message().size()}),
                                ActualOffset(error));
}

void Check(const absl::Status& status) {
  if (status.ok()) return;
  const nb::object exception = ToException(status);
  PyErr_SetObject(exception.type().ptr(), exception.ptr());
  throw nb::python_error();
}

bool GilRelease::GivesUp() {
  Retake();
  bool gives_up = true;
  try {
    gives_up = PyErr_CheckSignals() != 0 || nb::cast<bool>(waiter_gives_up());
  } catch (nb::python_error& error) {
    error.restore();
  }
  thread_ = PyEval_SaveThread();
  return gives_up;
}

// At shutdown, Python unwinds daemon threads that request the GIL, which would abort the process
// inside a destructor. Sleep until the exit instead, as Python itself does from 3.14 on.
[[noreturn]] static void SleepUntilExit() {
  for (;;) std::this_thread::sleep_for(std::chrono::hours(1));
}

void GilRelease::Retake() {
  try {
    PyEval_RestoreThread(thread_);
  } catch (...) {
    SleepUntilExit();
  }
}

std::exception_ptr GilRelease::Suspend(absl::FunctionRef<void()> call) {
  Retake();
  std::exception_ptr exception;
  try {
    if (PyErr_Occurred() != nullptr) throw nb::python_error();  // of GivesUp
    call();
  } catch (const std::exception&) {
    exception = std::current_exception();
  } catch (...) {
    SleepUntilExit();
  }
  thread_ = PyEval_SaveThread();
  return exception;
}

void CatchThreadExits() {
  // The unwinding is not a C++ exception, so the pointer is null.
  nb::register_exception_translator([](const std::exception_ptr& exception, void* /*payload*/) {
    if (exception == nullptr) SleepUntilExit();
    std::rethrow_exception(exception);
  });
}

}  // namespace eventlog::python
