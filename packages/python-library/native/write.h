// Records, commits and ends of jobs that are written together.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindWrite(nb::module_& module);

}  // namespace eventlog::python
