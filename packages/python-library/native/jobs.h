// Bindings that describe, list, count and cancel jobs. Thread-safe.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindJobs(nb::module_& module);

}  // namespace eventlog::python
