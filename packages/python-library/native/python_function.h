// A function written in Python that the bindings call.
#pragma once

#include <atomic>
#include <utility>

#include "nanobind/nanobind.h"

namespace eventlog::python {

// Imports the function on its first call and keeps it forever. Declare it at namespace scope.
//
// An import on each call would lock `sys.modules` in free-threaded Python. If the interpreter's
// shutdown stops a daemon thread that has just been granted that lock, the process never exits.
//
// Thread-safe. Calls need the GIL.
class PythonFunction {
 public:
  constexpr PythonFunction(const char* module, const char* name) : module_(module), name_(name) {}

  template <typename... Args>
  nanobind::object operator()(Args&&... args) {
    // Not under a lock: an import may release the GIL, and another thread would then deadlock.
    if (function_ == nullptr) {
      nanobind::object function = nanobind::module_::import_(module_).attr(name_);
      function_ = function.release().ptr();
    }
    return nanobind::handle(function_.load())(std::forward<Args>(args)...);
  }

 private:
  const char* module_;
  const char* name_;
  std::atomic<PyObject*> function_ = nullptr;
};

}  // namespace eventlog::python
