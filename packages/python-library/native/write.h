// Bindings for atomic writes of records, offset commits and job acknowledgements.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindWrite(nb::module_& module);

}  // namespace eventlog::python
