// Finds the values that JSON restores exactly, which need no type information.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindPlainJson(nb::module_& module);

}  // namespace eventlog::python
