#include "calls.h"

#include <exception>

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
  PyEval_RestoreThread(thread_);
  bool gives_up = true;
  try {
    gives_up = PyErr_CheckSignals() != 0 || nb::cast<bool>(waiter_gives_up());
  } catch (nb::python_error& error) {
    error.restore();
  }
  thread_ = PyEval_SaveThread();
  return gives_up;
}

std::exception_ptr GilRelease::Suspend(absl::FunctionRef<void()> call) {
  PyEval_RestoreThread(thread_);
  std::exception_ptr exception;
  try {
    if (PyErr_Occurred() != nullptr) throw nb::python_error();  // of GivesUp
    call();
  } catch (const std::exception&) {
    exception = std::current_exception();
  }
  thread_ = PyEval_SaveThread();
  return exception;
}

}  // namespace eventlog::python
