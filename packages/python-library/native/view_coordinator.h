// Binds the decisions about the claim, the version and the rebuilds of a view.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindViewCoordinator(nb::module_& module);

}  // namespace eventlog::python
