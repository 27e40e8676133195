// Bindings for synchronous and producer appends, and for lookups by key.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindTopic(nb::module_& module);

}  // namespace eventlog::python
