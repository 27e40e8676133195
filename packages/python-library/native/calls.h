// Calls from Python into the log: they release the GIL, can be interrupted by Ctrl-C, and raise
// errors as exceptions.
//
// The log's threads never acquire the GIL, so they cannot block on Python or be affected by its
// shutdown.
#pragma once

#include <exception>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/interruptible.h"
#include "nanobind/nanobind.h"
#include "nanobind/stl/optional.h"
#include "nanobind/stl/pair.h"
#include "nanobind/stl/string.h"
#include "nanobind/stl/unique_ptr.h"
#include "nanobind/stl/vector.h"

namespace eventlog::python {

namespace nb = nanobind;

// Decodes UTF-8. Invalid bytes are preserved with surrogateescape, as in file names.
nb::str ToText(std::string_view bytes);

// Returns the Python exception for an error, as built by errors.py.
nb::object ToException(const absl::Status& error);
// Raises that exception unless the status is OK.
void Check(const absl::Status& status);
template <typename T>
T Check(absl::StatusOr<T> result) {
  Check(result.status());
  return *std::move(result);
}

// Releases the GIL for its lifetime, during which this thread must not use Python.
class GilRelease {
 public:
  GilRelease() : thread_(PyEval_SaveThread()) {}
  ~GilRelease() { PyEval_RestoreThread(thread_); }
  GilRelease(const GilRelease&) = delete;
  GilRelease& operator=(const GilRelease&) = delete;

  // Called while waiting for another process: runs pending signal handlers, and asks waiting.py
  // whether to give up. Also returns true after an exception, which remains set.
  bool GivesUp();
  // Runs `call` with the GIL, and returns its exception, if any. Destroy that with the GIL.
  std::exception_ptr Suspend(absl::FunctionRef<void()> call);

 private:
  PyThreadState* thread_;
};

// Runs `call` without the GIL and returns its result. Rethrows an exception that a signal handler
// raised while the call waited for another process. `call` may take the GilRelease.
template <typename Call>
auto Unlocked(const Call& call) {
  auto result = [&] {
    GilRelease release;
    const Interruptible interruptible([&release] { return release.GivesUp(); });
    if constexpr (std::is_invocable_v<Call, GilRelease&>) {
      return call(release);
    } else {
      return call();
    }
  }();
  if (PyErr_Occurred() != nullptr) throw nb::python_error();
  return result;
}

// Like Unlocked, but returns the value or raises the error.
template <typename Call>
auto Run(const Call& call) {
  return Check(Unlocked(call));
}

}  // namespace eventlog::python
