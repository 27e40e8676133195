// Process and thread control for workers, which Python's standard library does not offer.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindProcess(nb::module_& module);

}  // namespace eventlog::python
