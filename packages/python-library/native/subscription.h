// Binds EventSubscription.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindSubscription(nb::module_& module);

}  // namespace eventlog::python
