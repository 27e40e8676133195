// How Python calls the log: without the GIL, until Ctrl-C, and with exceptions for errors.
//
// No thread of the log ever takes the GIL, so none can wait for Python or outlive it.
#pragma once

#include <string_view>
#include <utility>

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

// Bytes that are not UTF-8 are kept as in the names of files.
nb::str ToText(std::string_view bytes);

// The exception for an error, as _errors.py makes it.
nb::object ToException(const absl::Status& error);
// Raises it unless the status is OK.
void Check(const absl::Status& status);
template <typename T>
T Check(absl::StatusOr<T> result) {
  Check(result.status());
  return *std::move(result);
}

// Other threads of Python run while this exists. Its own must not touch Python meanwhile.
class GilRelease {
 public:
  GilRelease() : thread_(PyEval_SaveThread()) {}
  ~GilRelease() { Retake(); }
  GilRelease(const GilRelease&) = delete;
  GilRelease& operator=(const GilRelease&) = delete;

  // For a call that waits for another process: runs the handlers of the signals that have come, and
  // asks _waiting.py. After an exception, which stays set, the answer is true.
  bool GivesUp();

 private:
  void Retake();

  PyThreadState* thread_;
};

// Returns the result of `call`, which runs without the GIL. Throws what the handler of a signal has
// raised while it waited for another process.
template <typename Call>
auto Unlocked(const Call& call) {
  auto result = [&] {
    GilRelease release;
    const Interruptible interruptible([&release] { return release.GivesUp(); });
    return call();
  }();
  if (PyErr_Occurred() != nullptr) throw nb::python_error();
  return result;
}

// The value of `call`, or an exception.
template <typename Call>
auto Run(const Call& call) {
  return Check(Unlocked(call));
}

}  // namespace eventlog::python
